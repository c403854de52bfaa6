using Moldau.Client.Consuming;

namespace Moldau.Client.Telemetry;

/// <summary>
/// Represents the processing of records for metrics and traces, from <see cref="Consumer.BeginProcessing"/> until it is disposed. In between,
/// <see cref="System.Diagnostics.Activity.Current"/> is the activity of the records.
/// </summary>
public readonly struct RecordProcessing : IDisposable, IEquatable<RecordProcessing>
{
    private readonly ConsumerTelemetry? telemetry;

    internal RecordProcessing(ConsumerTelemetry telemetry) => this.telemetry = telemetry;

    /// <summary>Returns whether two values represent the same processing.</summary>
    public static bool operator ==(RecordProcessing left, RecordProcessing right) => left.Equals(right);

    /// <summary>Returns whether two values represent different processing.</summary>
    public static bool operator !=(RecordProcessing left, RecordProcessing right) => !left.Equals(right);

    /// <summary>Notes that the processing has failed.</summary>
    public void Fail(Exception failure) => telemetry?.Fail(failure);

    /// <summary>Ends the processing.</summary>
    public void Dispose() => telemetry?.End();

    /// <inheritdoc/>
    public bool Equals(RecordProcessing other) => telemetry == other.telemetry;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is RecordProcessing other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => telemetry?.GetHashCode() ?? 0;
}
