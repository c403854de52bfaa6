namespace Moldau.Runtime.Tls;

/// <summary>The exception for a TLS handshake that has failed.</summary>
public sealed class TlsHandshakeException : IOException
{
    private const string AlertMark = "alert ";

    internal TlsHandshakeException(TlsFailure failure, string message, Exception? inner = null)
        : base(message, inner)
    {
        Failure = failure;
        Alert = inner is null ? null : AlertOf(inner);
    }

    /// <summary>Gets the kind of the failure.</summary>
    public TlsFailure Failure { get; }

    /// <summary>
    /// Gets the alert with which the peer has refused the connection, such as <c>unknown ca</c>; null if there was none, or if the system
    /// does not tell.
    /// </summary>
    public string? Alert { get; internal init; }

    /// <summary>
    /// Returns the alert of the peer that an exception reports. With TLS 1.3 a server refuses the client's certificate after the client's
    /// handshake, so that a later receive fails.
    /// </summary>
    public static string? AlertOf(Exception failure)
    {
        for (Exception? e = failure; e is not null; e = e.InnerException)
        {
            if (e is TlsHandshakeException { Alert: { } known })
                return known;
            // For example "error:0A00045C:SSL routines::tlsv13 alert certificate required".
            int at = e.Message.LastIndexOf(AlertMark, StringComparison.Ordinal);
            if (at >= 0 && e.Message.Contains("SSL routines", StringComparison.Ordinal))
                return e.Message[(at + AlertMark.Length)..].TrimEnd('.', ' ');
        }

        return null;
    }
}

/// <summary>Specifies why a TLS handshake has failed.</summary>
public enum TlsFailure
{
    /// <summary>The sides have no common version or cipher suite, or one of them refuses the certificate of the other.</summary>
    Refused,

    /// <summary>The peer has sent bytes that are not TLS.</summary>
    NotTls,

    /// <summary>The connection ended during the handshake.</summary>
    ConnectionLost,
}
