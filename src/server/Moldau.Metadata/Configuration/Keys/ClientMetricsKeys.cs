using static Moldau.Metadata.Configuration.Traits;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys of client metrics subscriptions (KIP-714).</summary>
public static class ClientMetricsKeys
{
    internal static readonly KeySection Section = new("Client metrics subscriptions");

    public static readonly ConfigKey<int> IntervalMs = Section.Int(
        "interval.ms",
        300000,
        null,
        Medium(UpdateMode.ClusterWide, "How often matching clients push their metrics, in milliseconds.")
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> Match = Section.List(
        "match",
        [],
        ConfigRule.DistinctList,
        Medium(UpdateMode.ClusterWide, "Clients that the subscription applies to, as `label=regular expression` pairs; empty: all.")
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> Metrics = Section.List(
        "metrics",
        [],
        ConfigRule.DistinctList,
        Medium(UpdateMode.ClusterWide, "Prefixes of the metrics that clients push; `*` for all.")
    );
}
