using Moldau.Protocol;

namespace Moldau.Client.Telemetry.Pushing;

/// <summary>Decides what follows from the error of a broker, as Java's clients do.</summary>
internal static class TelemetryAnswer
{
    /// <summary>Returns when to ask for the subscription again; null for never, because the broker will refuse every request.</summary>
    /// <param name="error">The error.</param>
    /// <param name="interval">The interval of the subscription.</param>
    public static TimeSpan? PauseAfter(ErrorCode error, TimeSpan interval) =>
        error switch
        {
            ErrorCode.UnknownSubscriptionId or ErrorCode.UnsupportedCompressionType => TimeSpan.Zero,
            ErrorCode.TelemetryTooLarge or ErrorCode.ThrottlingQuotaExceeded => interval,
            _ => error.IsRetriable() ? interval : null,
        };
}
