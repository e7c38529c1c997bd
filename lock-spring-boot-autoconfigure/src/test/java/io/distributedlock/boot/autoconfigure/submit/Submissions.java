package io.distributedlock.boot.autoconfigure.submit;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonProperty.Access;
import io.distributedlock.spring.DistributedLock;

import org.springframework.http.HttpEntity;
import org.springframework.http.HttpHeaders;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.security.core.annotation.CurrentSecurityContext;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;

/**
 * One endpoint for each kind of argument. The client sends one significant value, which
 * is named {@code value}.
 */
@RestController
class Submissions {

	private final Runs runs;

	Submissions(Runs runs) {
		this.runs = runs;
	}

	@PostMapping("/body")
	@Once
	public void body(@RequestBody Form form) {
		this.runs.count();
	}

	@PostMapping("/principal")
	@Once
	public void principal(@AuthenticationPrincipal Object user, @RequestBody Form form) {
		this.runs.count();
	}

	@PostMapping("/metaAnnotation")
	@Once
	public void metaAnnotation(@SignedInUser Object user, @RequestBody Form form) {
		this.runs.count();
	}

	@PostMapping("/authentication")
	@Once
	public void authentication(Authentication user, @RequestBody Form form) {
		this.runs.count();
	}

	@PostMapping("/securityContext")
	@Once
	public void securityContext(@CurrentSecurityContext(expression = "authentication.principal") Object user,
			@RequestBody Form form) {
		this.runs.count();
	}

	@PostMapping("/httpHeaders")
	@Once
	public void httpHeaders(@RequestHeader HttpHeaders headers, @RequestBody Form form) {
		this.runs.count();
	}

	@PostMapping("/headerMap")
	@Once
	public void headerMap(@RequestHeader Map<String, String> headers, @RequestBody Form form) {
		this.runs.count();
	}

	@PostMapping("/httpEntity")
	@Once
	public void httpEntity(HttpEntity<Form> request) {
		this.runs.count();
	}

	@PostMapping("/singleHeader")
	@Once
	public void singleHeader(@RequestHeader("Value") String value) {
		this.runs.count();
	}

	@PostMapping("/ignoredField")
	@Once
	public void ignoredField(@RequestBody IgnoredField form) {
		this.runs.count();
	}

	@PostMapping("/ignoredGetter")
	@Once
	public void ignoredGetter(@RequestBody IgnoredGetter form) {
		this.runs.count();
	}

	@PostMapping("/readOnlyProperty")
	@Once
	public void readOnlyProperty(@RequestBody ReadOnlyProperty form) {
		this.runs.count();
	}

	@PostMapping("/ignoredByClass")
	@Once
	public void ignoredByClass(@RequestBody IgnoredByClass form) {
		this.runs.count();
	}

	@PostMapping("/writeOnlyProperty")
	@Once
	public void writeOnlyProperty(@RequestBody WriteOnlyProperty form) {
		this.runs.count();
	}

	@PostMapping("/anySetter")
	@Once
	public void anySetter(@RequestBody AnyProperties form) {
		this.runs.count();
	}

	@PostMapping("/queryObject")
	@Once
	public void queryObject(QueryObject form) {
		this.runs.count();
	}

	@PostMapping("/userInBody")
	@Once
	public void userInBody(@RequestBody Registration form) {
		this.runs.count();
	}

	@PostMapping("/creatorParameter")
	@Once
	public void creatorParameter(@RequestBody CreatorParameter form) {
		this.runs.count();
	}

	@PostMapping("/derivedField")
	@Once
	public void derivedField(@RequestBody DerivedField form) {
		this.runs.count();
	}

	@PostMapping("/renamedProperty")
	@Once
	public void renamedProperty(@RequestBody RenamedProperty form) {
		this.runs.count();
	}

	@PostMapping("/overriddenGetter")
	@Once
	public void overriddenGetter(@RequestBody OverriddenGetter form) {
		this.runs.count();
	}

	@PostMapping("/bodyAndModelAttribute")
	@Once
	public void bodyAndModelAttribute(@RequestBody Empty body, @ModelAttribute QueryObject form) {
		this.runs.count();
	}

	@PostMapping("/service")
	public void service(@AuthenticationPrincipal Object user, @RequestBody IgnoredField form) {
		this.runs.countOnce(user, form);
	}

	@Retention(RetentionPolicy.RUNTIME)
	@DistributedLock(keyGenerator = DistributedLock.USER_AND_ARGUMENTS, keepFor = "5m")
	@interface Once {

	}

	@Retention(RetentionPolicy.RUNTIME)
	@AuthenticationPrincipal
	@interface SignedInUser {

	}

	static class Runs {

		private final AtomicInteger count = new AtomicInteger();

		public void count() {
			this.count.incrementAndGet();
		}

		@Once
		public void countOnce(Object user, IgnoredField form) {
			count();
		}

		public int reset() {
			return this.count.getAndSet(0);
		}

	}

	record Form(String value) {
	}

	static class IgnoredField {

		public String value;

		@JsonIgnore
		public final UUID created = UUID.randomUUID();

	}

	static class IgnoredGetter {

		public String value;

		private final UUID created = UUID.randomUUID();

		@JsonIgnore
		public UUID getCreated() {
			return this.created;
		}

	}

	static class ReadOnlyProperty {

		public String value;

		@JsonProperty(access = Access.READ_ONLY)
		public UUID created = UUID.randomUUID();

	}

	@JsonIgnoreProperties("created")
	static class IgnoredByClass {

		public String value;

		public UUID created = UUID.randomUUID();

	}

	static class WriteOnlyProperty {

		@JsonIgnore
		private String value;

		@JsonProperty
		public void setValue(String value) {
			this.value = value;
		}

	}

	static class AnyProperties {

		@JsonIgnore
		private final Map<String, Object> additional = new HashMap<>();

		@JsonAnySetter
		public void put(String name, Object value) {
			this.additional.put(name, value);
		}

	}

	static class CreatorParameter {

		private final String value;

		CreatorParameter(@JsonProperty("value") String value) {
			this.value = value;
		}

		@JsonIgnore
		public String getValue() {
			return this.value;
		}

	}

	static class DerivedField {

		@JsonIgnore
		private char first;

		@JsonProperty("value")
		void parse(String value) {
			this.first = value.charAt(0);
		}

	}

	record RenamedProperty(@JsonProperty("value") String text, @JsonIgnore UUID created) {

		RenamedProperty {
			created = UUID.randomUUID();
		}

	}

	static class Audited {

		private final UUID created = UUID.randomUUID();

		public UUID getCreated() {
			return this.created;
		}

	}

	static class OverriddenGetter extends Audited {

		public String value;

		@Override
		@JsonIgnore
		public UUID getCreated() {
			return super.getCreated();
		}

	}

	record Empty() {
	}

	record QueryObject(@JsonIgnore String value) {
	}

	/**
	 * A user that the client sends, which is not the current user.
	 */
	record Registration(String value) implements UserDetails {

		@Override
		public String getUsername() {
			return "new";
		}

		@Override
		public String getPassword() {
			return this.value;
		}

		@Override
		public Collection<GrantedAuthority> getAuthorities() {
			return List.of();
		}

	}

}
