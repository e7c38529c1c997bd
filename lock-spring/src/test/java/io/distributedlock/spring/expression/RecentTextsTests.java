package io.distributedlock.spring.expression;

import java.util.List;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class RecentTextsTests {

	private final RecentTexts texts = new RecentTexts();

	@Test
	void onlyTheLatestTextsAreRemembered() {
		int count = 10 * RecentTexts.CAPACITY;
		for (int i = 0; i < count; i++) {
			assertThat(this.texts.collides(List.of("a", "b:" + i), ":")).isFalse();
		}
		int oldest = count - RecentTexts.CAPACITY;
		assertThat(this.texts.collides(List.of("a:b", "" + oldest), ":")).isTrue();
		assertThat(this.texts.collides(List.of("a", "b:" + oldest), ":")).isFalse();
		assertThat(this.texts.collides(List.of("a:b", "" + (oldest - 1)), ":")).isFalse();
	}

}
