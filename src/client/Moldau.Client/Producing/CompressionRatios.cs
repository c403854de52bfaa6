namespace Moldau.Client.Producing;

/// <summary>
/// Estimates how well the records of each topic are compressed, so that batches are filled up to their size after compression, as Kafka's
/// producer does. Guarded by the accumulator's lock.
/// </summary>
internal sealed class CompressionRatios
{
    // A batch that is larger than expected may be refused by the broker, so that the estimate rises faster than it falls.
    private const double RisingStep = 0.05,
        FallingPart = 1 / 8.0;

    /// <summary>Part by which batches are expected to be larger than the estimate, as in Kafka's producer.</summary>
    private const double Margin = 1.05;

    private readonly Dictionary<string, double> ratios = new(StringComparer.Ordinal);

    /// <summary>Returns the expected ratio of compressed to uncompressed size.</summary>
    public double Expected(string topic) => Math.Min(1, ratios.GetValueOrDefault(topic, 1) * Margin);

    /// <summary>Updates the estimate from a compressed batch.</summary>
    public void Add(string topic, double observed)
    {
        double last = ratios.GetValueOrDefault(topic, 1);
        ratios[topic] = observed > last ? Math.Max(observed, last + RisingStep) : last - ((last - observed) * FallingPart);
    }

    /// <summary>Forgets the estimate, after a batch was too large for the broker.</summary>
    public void Reset(string topic) => ratios.Remove(topic);
}
