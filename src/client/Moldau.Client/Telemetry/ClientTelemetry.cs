using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Moldau.Client.Telemetry;

/// <summary>
/// Defines the name of the client's metrics and activities for OpenTelemetry: <c>AddMeter(ClientTelemetry.Name)</c> and
/// <c>AddSource(ClientTelemetry.Name)</c>.
/// </summary>
public static class ClientTelemetry
{
    /// <summary>The name of the client's <see cref="System.Diagnostics.Metrics.Meter"/> and <see cref="ActivitySource"/>.</summary>
    public const string Name = "Moldau.Client";

    internal static readonly Meter Meter = new(Name);

    internal static readonly ActivitySource Source = new(Name);

    /// <summary>The duration of the delivery of a batch, a poll or a commit. <see cref="MessagingTags.Operation"/> names the operation.</summary>
    internal static readonly Histogram<double> OperationDuration = Meter.CreateHistogram(
        "messaging.client.operation.duration",
        "s",
        "Duration of messaging operations initiated by the client.",
        advice: new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
        }
    );
}
