package io.distributedlock.application.fencing;

import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.Modifying;
import org.springframework.data.jpa.repository.Query;

/**
 * Products, and the fence before them.
 */
interface ProductRepository extends JpaRepository<Product, Long> {

	@Modifying(flushAutomatically = true, clearAutomatically = true)
	@Query("update Product p set p.fence = :token where p.id = :id and p.fence <= :token")
	int enter(long id, long token);

}
