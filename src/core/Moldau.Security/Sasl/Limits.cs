namespace Moldau.Security.Sasl;

/// <summary>Limits of what a peer can make a SASL exchange do.</summary>
public static class Limits
{
    /// <summary>Maximum number of attributes in a SCRAM message. Kafka's clients send at most five.</summary>
    public const int ScramAttributes = 16;

    /// <summary>Maximum length of a SCRAM message, in bytes. Names, nonces and salts are much shorter.</summary>
    public const int ScramMessageBytes = 16 * 1024;

    /// <summary>
    /// Maximum iteration count that a client computes for a server. Kafka accepts credentials with up to 16,384 iterations, and earlier
    /// releases accepted more. Without a bound, a server could keep a client busy for hours.
    /// </summary>
    public const int ClientIterations = 1_000_000;

    /// <summary>Maximum length of an OAUTHBEARER message, in bytes.</summary>
    public const int BearerMessageBytes = 256 * 1024;

    /// <summary>Maximum length of a user name in a log message, in characters.</summary>
    public const int LoggedNameLength = 64;

    /// <summary>Maximum length of names from a certificate in a log message, in characters.</summary>
    public const int LoggedCertificateNameLength = 256;
}
