using Microsoft.Extensions.Logging;

namespace Moldau.ServiceSupport;

/// <summary>Defines the log messages about state topics and certificates.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(406, LogLevel.Warning, "{Service} ignores a record of {Problem}")]
    public static partial void RecordIgnored(this ILogger logger, string service, string problem);

    [LoggerMessage(400, LogLevel.Debug, "{Service} has not read its topic yet: {Reason}")]
    public static partial void TopicNotRead(this ILogger logger, string service, string reason);

    [LoggerMessage(401, LogLevel.Warning, "{Service} cannot follow its topic, and {Consequence}: {Reason}")]
    public static partial void TopicLost(this ILogger logger, string service, string consequence, string reason);

    [LoggerMessage(402, LogLevel.Information, "{Service} follows its topic again")]
    public static partial void TopicRegained(this ILogger logger, string service);

    [LoggerMessage(403, LogLevel.Information, "{Service} reads its topic from the beginning: {Reason}")]
    public static partial void TopicReadAgain(this ILogger logger, string service, string reason);

    [LoggerMessage(EventId = 405, Message = "{Service} begins a change again: {Reason}")]
    public static partial void ChangeRepeated(this ILogger logger, LogLevel level, string service, string reason);

    [LoggerMessage(209, LogLevel.Information, "Listener {Listener} uses the certificate {Name}, which is valid until {Until:u}")]
    public static partial void CertificateLoaded(this ILogger logger, string listener, string name, DateTime until);

    [LoggerMessage(
        82,
        LogLevel.Warning,
        "Listener {Listener} uses the certificate {Name}, which is valid only until {Until:u}. Replace it in the same file; no restart is needed"
    )]
    public static partial void CertificateExpires(this ILogger logger, string listener, string name, DateTime until);

    [LoggerMessage(
        237,
        LogLevel.Warning,
        "Listener {Listener} depends on the CA certificate {Name}, which is valid only until {Until:u}. Replace the CA in the keystore and the truststore; no restart is needed"
    )]
    public static partial void AuthorityExpires(this ILogger logger, string listener, string name, DateTime until);

    [LoggerMessage(83, LogLevel.Error, "Listener {Listener} keeps its certificates, because the new ones cannot be used: {Reason}")]
    public static partial void CertificatesRefused(this ILogger logger, string listener, string reason);

    [LoggerMessage(
        85,
        LogLevel.Error,
        "Listener {Listener} uses the certificate {Name}, which {Problem}. Clients refuse it: replace it in the same file, no restart is needed"
    )]
    public static partial void CertificateOutdated(this ILogger logger, string listener, string name, string problem);

    [LoggerMessage(
        210,
        LogLevel.Warning,
        "Other nodes cannot connect to listener {Listener} with a certificate like that of this node: {Reason}. Nodes are clients of each other: issue certificates with serverAuth and clientAuth, of a CA in the truststore of every node"
    )]
    public static partial void CertificateNotForNodes(this ILogger logger, string listener, string reason);
}
