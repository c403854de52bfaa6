namespace Moldau.Load.Compare.Brokers;

/// <summary>Specifies when a write counts.</summary>
internal enum FlushTier
{
    /// <summary>As each broker comes: for Moldau when the disk has it, for Apache Kafka when the operating system has.</summary>
    Defaults,

    /// <summary>When the operating system has it.</summary>
    PageCache,

    /// <summary>When the disk has it.</summary>
    Synced,
}

internal static class FlushTierExtensions
{
    public static string Describe(this FlushTier tier) =>
        tier switch
        {
            FlushTier.Defaults => "each broker with its defaults",
            FlushTier.PageCache => "both brokers on the page cache",
            _ => "both brokers on the disk",
        };
}
