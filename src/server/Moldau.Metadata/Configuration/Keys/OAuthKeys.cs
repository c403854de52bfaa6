using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys for the SASL mechanism OAUTHBEARER.</summary>
public static class OAuthKeys
{
    internal static readonly KeySection Section = new("OAUTHBEARER");

    public static readonly ConfigKey<bool> SaslOauthbearerAllowUnverifiedAudience = Section.Bool(
        "sasl.oauthbearer.allow.unverified.audience",
        false,
        Medium(ReadOnly, "Whether a token's audience may go unchecked.")
    );

    public static readonly ConfigKey<bool> SaslOauthbearerAllowUnverifiedIssuer = Section.Bool(
        "sasl.oauthbearer.allow.unverified.issuer",
        false,
        Medium(ReadOnly, "Whether a token's issuer may go unchecked.")
    );

    public static readonly ConfigKey<string?> SaslOauthbearerAssertionAlgorithm = Section.String(
        "sasl.oauthbearer.assertion.algorithm",
        "RS256",
        ConfigRule.OneOfIgnoringCase("ES256", "RS256"),
        Medium(ReadOnly, "Algorithm that signs assertions.").NotYet()
    );

    public static readonly ConfigKey<string?> SaslOauthbearerAssertionClaimAud = Section.String(
        "sasl.oauthbearer.assertion.claim.aud",
        null,
        null,
        Medium(ReadOnly, "Audience claim of assertions.").NotYet()
    );

    public static readonly ConfigKey<int> SaslOauthbearerAssertionClaimExpSeconds = Section.Int(
        "sasl.oauthbearer.assertion.claim.exp.seconds",
        300,
        ConfigRule.Between(0, 86400),
        Low(ReadOnly, "How long an assertion is valid, in seconds.").NotYet()
    );

    public static readonly ConfigKey<string?> SaslOauthbearerAssertionClaimIss = Section.String(
        "sasl.oauthbearer.assertion.claim.iss",
        null,
        null,
        Medium(ReadOnly, "Issuer claim of assertions.").NotYet()
    );

    public static readonly ConfigKey<bool> SaslOauthbearerAssertionClaimJtiInclude = Section.Bool(
        "sasl.oauthbearer.assertion.claim.jti.include",
        false,
        Medium(ReadOnly, "Whether assertions have a `jti` claim, a unique id.").NotYet()
    );

    public static readonly ConfigKey<int> SaslOauthbearerAssertionClaimNbfSeconds = Section.Int(
        "sasl.oauthbearer.assertion.claim.nbf.seconds",
        60,
        ConfigRule.Between(0, 3600),
        Low(ReadOnly, "How far in the past the `nbf` claim of an assertion is set, in seconds.").NotYet()
    );

    public static readonly ConfigKey<string?> SaslOauthbearerAssertionClaimSub = Section.String(
        "sasl.oauthbearer.assertion.claim.sub",
        null,
        null,
        Medium(ReadOnly, "Subject claim of assertions.").NotYet()
    );

    public static readonly ConfigKey<string?> SaslOauthbearerAssertionFile = Section.String(
        "sasl.oauthbearer.assertion.file",
        null,
        null,
        Medium(ReadOnly, "File with a prepared assertion.").NotYet()
    );

    public static readonly ConfigKey<string?> SaslOauthbearerAssertionPrivateKeyFile = Section.String(
        "sasl.oauthbearer.assertion.private.key.file",
        null,
        null,
        Medium(ReadOnly, "File of the key that signs assertions.").NotYet()
    );

    public static readonly ConfigKey<string?> SaslOauthbearerAssertionPrivateKeyPassphrase = Section.Password(
        "sasl.oauthbearer.assertion.private.key.passphrase",
        Medium(ReadOnly, "Passphrase of `sasl.oauthbearer.assertion.private.key.file`.").NotYet()
    );

    public static readonly ConfigKey<string?> SaslOauthbearerAssertionTemplateFile = Section.String(
        "sasl.oauthbearer.assertion.template.file",
        null,
        null,
        Medium(ReadOnly, "File with claims and headers for assertions.").NotYet()
    );

    public static readonly ConfigKey<string?> SaslOauthbearerClientCredentialsClientId = Section.String(
        "sasl.oauthbearer.client.credentials.client.id",
        null,
        null,
        Medium(ReadOnly, "Client id of the client credentials grant.")
    );

    public static readonly ConfigKey<string?> SaslOauthbearerClientCredentialsClientSecret = Section.Password(
        "sasl.oauthbearer.client.credentials.client.secret",
        Medium(ReadOnly, "Client secret of the client credentials grant.")
    );

    public static readonly ConfigKey<int> SaslOauthbearerClockSkewSeconds = Section.Int(
        "sasl.oauthbearer.clock.skew.seconds",
        30,
        null,
        Low(ReadOnly, "Allowed difference between the clocks of node and issuer, in seconds.")
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> SaslOauthbearerExpectedAudience = Section.List(
        "sasl.oauthbearer.expected.audience",
        [],
        ConfigRule.DistinctList,
        High(ReadOnly, "Audiences, one of which a token must name.")
    );

    public static readonly ConfigKey<string?> SaslOauthbearerExpectedIssuer = Section.String(
        "sasl.oauthbearer.expected.issuer",
        null,
        null,
        High(ReadOnly, "Issuer that a token must name.")
    );

    public static readonly ConfigKey<long> SaslOauthbearerJwksEndpointRefreshMs = Section.Long(
        "sasl.oauthbearer.jwks.endpoint.refresh.ms",
        3600000,
        null,
        Low(ReadOnly, "How often the issuer's keys are fetched, in milliseconds.")
    );

    public static readonly ConfigKey<long> SaslOauthbearerJwksEndpointRetryBackoffMaxMs = Section.Long(
        "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms",
        10000,
        null,
        Low(ReadOnly, "Maximum wait before a failed fetch of the keys is retried, in milliseconds.")
    );

    public static readonly ConfigKey<long> SaslOauthbearerJwksEndpointRetryBackoffMs = Section.Long(
        "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms",
        100,
        null,
        Low(ReadOnly, "Wait before a failed fetch of the keys is retried, in milliseconds. Doubles with each further failure.")
    );

    public static readonly ConfigKey<string?> SaslOauthbearerJwksEndpointUrl = Section.String(
        "sasl.oauthbearer.jwks.endpoint.url",
        null,
        null,
        Medium(
            ReadOnly,
            "URL or `file:` URL of the issuer's keys (JWKS). If unset, no token is accepted, unless the configuration asks for unsecured ones."
        )
    );

    public static readonly ConfigKey<string?> SaslOauthbearerJwtRetrieverClass = Section.Class(
        "sasl.oauthbearer.jwt.retriever.class",
        "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever",
        Medium(ReadOnly, "Java class that gets tokens.").NoEffect()
    );

    public static readonly ConfigKey<string?> SaslOauthbearerJwtValidatorClass = Section.Class(
        "sasl.oauthbearer.jwt.validator.class",
        "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator",
        Medium(
            ReadOnly,
            "Java class that checks tokens. Moldau does what those of Apache Kafka do, and does not start with any other on a listener with OAUTHBEARER."
        )
    );

    public static readonly ConfigKey<string?> SaslOauthbearerScope = Section.String(
        "sasl.oauthbearer.scope",
        null,
        null,
        Medium(ReadOnly, "Scope to request.")
    );

    public static readonly ConfigKey<string?> SaslOauthbearerScopeClaimName = Section.String(
        "sasl.oauthbearer.scope.claim.name",
        "scope",
        null,
        Low(ReadOnly, "Claim that holds the scopes of a token. As in Kafka, no scope is required, but empty and repeated ones are refused.")
    );

    public static readonly ConfigKey<string?> SaslOauthbearerSubClaimName = Section.String(
        "sasl.oauthbearer.sub.claim.name",
        "sub",
        null,
        Low(ReadOnly, "Claim that holds the subject.")
    );

    public static readonly ConfigKey<string?> SaslOauthbearerTokenEndpointUrl = Section.String(
        "sasl.oauthbearer.token.endpoint.url",
        null,
        null,
        Medium(ReadOnly, "URL of the token endpoint.")
    );
}
