package io.distributedlock.application.routing;

import org.springframework.data.jpa.repository.JpaRepository;

interface Wallets extends JpaRepository<Wallet, Long> {

}
