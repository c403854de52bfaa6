using Moldau.Fixtures;
using Moldau.Simulation.Disk;
using Moldau.Simulation.Tests.Clusters;
using Moldau.Simulation.Tests.Nodes;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>Lies for <see cref="ClusterScenario"/>. <see cref="ClusterLieTests"/> has a seed for each of them.</summary>
internal static class ClusterLies
{
    private const string Log = ".log",
        Numbers = "/numbers-",
        Offsets = "/__consumer_offsets-";

    /// <summary>Gets all of them.</summary>
    public static IReadOnlyList<Lie> All { get; } =
    [
        OnDisks("lost-records", "was committed in epoch", DiskLieCatalog.LostFlushes(Log, Numbers)),
        OnDisks("lost-commits", "was committed in epoch", DiskLieCatalog.LostFlushes(Log, Offsets)),
        OnDisks("lost-metadata", "was committed in epoch", MetadataLies.LostFlushes),
        OnDisks("lost-votes", "was committed in epoch", MetadataLies.LostNames),
        OnDisks("forgotten-sequences", "is there twice", DiskLieCatalog.EmptyProducerSnapshots(Numbers)),
        OnDisks("lost-configs", "was set to", MetadataLies.SnapshotsWithoutConfigs),
        OnDisks("hidden-flush-failures", "was committed in epoch", new DiskLie { HidesFailedFlush = true }),
        OnDisks("damaged-logs", "no batch starts here", DiskLieCatalog.DamagedSegments(Numbers)),
        InMessages("granted-votes", "has two leaders", MessageLieCatalog.GrantedVotes),
        InMessages("early-metadata", "was committed in epoch", static () => MessageLieCatalog.EarlyHighWatermarks(ofMetadata: true)),
        InMessages("early-records", "was committed in epoch", static () => MessageLieCatalog.EarlyHighWatermarks(ofMetadata: false)),
        InMessages("strayed-metadata", "does not serve", static () => MessageLieCatalog.IgnoredDivergence(ofMetadata: true)),
        InMessages("strayed-records", "in sync of", static () => MessageLieCatalog.IgnoredDivergence(ofMetadata: false)),
        InMessages("other-epochs", "goes back from", MessageLieCatalog.OtherEpochs),
        InMessages("shared-producer-ids", "gets producer id", MessageLieCatalog.SharedProducerIds),
        InMessages("early-acknowledgements", "was before", MessageLieCatalog.EarlyAcknowledgements),
        InMessages("refused-commits", "was acknowledged, and", MessageLieCatalog.RefusedCommits),
        InMessages("lost-isr-changes", "was committed in epoch", static () => MessageLieCatalog.LostIsrChanges(replicas: 3)),
        new("missed-wake-ups", SessionAuditor.Finding, DiskLie.None) { Broker = SessionLies.LoseSubscriptions },
    ];

    private static Lie OnDisks(string name, string finding, DiskLie lie) => new(name, finding, lie);

    private static Lie InMessages(string name, string finding, Func<MessageLie> lie) => new(name, finding, DiskLie.None) { Messages = lie };
}
