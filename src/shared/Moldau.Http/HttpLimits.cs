namespace Moldau.Http;

/// <summary>Limits that protect HTTP servers from strangers.</summary>
internal static class HttpLimits
{
    /// <summary>Maximum number of connections to the HTTP server for metrics and health. Further ones wait, or displace idle ones.</summary>
    public const int Connections = 512;

    /// <summary>
    /// How long an HTTP server has to have waited for a client before another one may take its place. Longer than a request is on its way.
    /// </summary>
    public static readonly TimeSpan DisplacementTime = TimeSpan.FromSeconds(1);

    /// <summary>Maximum size of the head of an HTTP request. Prometheus and browsers send less than 1 KiB.</summary>
    public const int HeadBytes = 8 * 1024;

    /// <summary>
    /// How long an HTTP connection may be silent between two requests. Longer than the usual intervals of scrapes, so that they need one
    /// connection.
    /// </summary>
    public static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(2);

    /// <summary>How long an HTTP request may take to arrive once its first byte has.</summary>
    public static readonly TimeSpan RequestTime = TimeSpan.FromSeconds(10);

    /// <summary>How long the answer to an HTTP request may take, until the client has received it.</summary>
    public static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(30);

    /// <summary>Minimum interval of a warning that every connection could cause.</summary>
    public static readonly TimeSpan RepeatedWarning = TimeSpan.FromMinutes(1);

    /// <summary>Pause after a failed accept. Without it the loop would spin while the process has no free descriptors.</summary>
    public static readonly TimeSpan AcceptRetry = TimeSpan.FromMilliseconds(100);
}
