using Moldau.Protocol;
using static Moldau.Metadata.Configuration.Traits;
using static Moldau.Metadata.Configuration.UpdateMode;

namespace Moldau.Metadata.Configuration;

/// <summary>Declares the keys of the backup in the object store, which Kafka does not have.</summary>
public static class BackupConfigKeys
{
    internal static readonly KeySection Section = new("Backups (only in Moldau)");

    public static readonly ConfigKey<bool> Enable = Section.Bool(
        "moldau.backup.enable",
        false,
        Medium(ReadOnly, "Whether the brokers keep in their object store all that `moldau restore` needs to make the cluster again.")
    );

    public static readonly ConfigKey<int> AgeMs = Section.Int(
        "moldau.backup.age.ms",
        300_000,
        ConfigRule.AtLeast(300),
        Medium(ReadOnly, "How old the newest complete state in the backup may be. Each broker saves what is new three times within it.")
    );

    public static readonly ConfigKey<string?> Secret = Section.Password(
        "moldau.backup.secret",
        Medium(
            ReadOnly,
            "At least 32 random characters, the same on all brokers, with which SCRAM users, delegation tokens and sensitive "
                + "settings are encrypted in the backup. Without it they are left out."
        )
    );

    public static readonly ConfigKey<long> WindowMs = Section.Long(
        "moldau.backup.window.ms",
        86_400_000,
        ConfigRule.AtLeast(0),
        Medium(ReadOnly, "How far back `moldau restore --at` can go. With 0 the backup has only the newest state.")
    );

    public static readonly ConfigKey<int> VerifyIntervalMs = Section.Int(
        "moldau.backup.verify.interval.ms",
        3_600_000,
        ConfigRule.AtLeast(300),
        Low(ReadOnly, "How often a broker checks that the object store has the backup of its partitions, and writes again what is lost.")
    );

    public static readonly ConfigKey<long> VerifyBytesPerSecond = Section.Long(
        "moldau.backup.verify.bytes.per.second",
        1024 * 1024,
        ConfigRule.AtLeast(0),
        Low(ReadOnly, "How fast a broker reads the records of the backup back, each once a week. With 0 it checks only listings.")
    );

    public static readonly ConfigKey<long> DeletedTopicMs = Section.Long(
        "moldau.backup.deleted.topic.ms",
        86_400_000,
        ConfigRule.AtLeast(0),
        Low(ReadOnly, "For how long `moldau topic restore` can bring back a deleted topic.")
    );

    public static readonly ConfigKey<long> DeleteDelayMs = Section.Long(
        "moldau.backup.delete.delay.ms",
        21_600_000,
        ConfigRule.AtLeast(0),
        Low(
            ReadOnly,
            "For how long objects stay in the object store when the backup no longer needs them, so that a restore or a drill can "
                + "go on reading them. It is at least four times `moldau.backup.age.ms`."
        )
    );

    public static readonly ConfigKey<int> SegmentBytes = Section.Int(
        "moldau.backup.segment.bytes",
        16 * 1024 * 1024,
        ConfigRule.Between(1024, 64 * 1024 * 1024),
        Low(ReadOnly, "The size at which the tail of a partition becomes a segment of the backup. A restore downloads all tails.")
    );

    public static readonly ConfigKey<IReadOnlyList<string>?> Origins = Section.List(
        OwnKeys.StoreOrigins,
        [],
        null,
        Low(
            ReadOnly,
            "The object stores of other clusters from which this one reads old segments, and to which it never writes. "
                + "`moldau restore` sets it."
        )
    );
}
