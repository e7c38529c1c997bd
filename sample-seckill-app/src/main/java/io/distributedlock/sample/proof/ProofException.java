package io.distributedlock.sample.proof;

/**
 * A proof could not be carried out, and so says nothing about its system.
 */
class ProofException extends RuntimeException {

	private static final long serialVersionUID = 1L;

	ProofException(String message) {
		super(message);
	}

}
