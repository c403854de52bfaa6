using System.Diagnostics.CodeAnalysis;

namespace Moldau.Metadata.Features;

/// <summary>
/// Represents a level of the feature <c>metadata.version</c>, which determines the records that the controller may write, and their
/// versions.
/// Every node must be able to read them, so records are never written at a newer version than that of the finalized level.
/// </summary>
public readonly record struct MetadataVersion(short Level) : IComparable<MetadataVersion>
{
    /// <summary>The name of the feature.</summary>
    public const string FeatureName = "metadata.version";

    /// <summary>The oldest level at which a 4.x cluster can run: 3.3-IV3.</summary>
    public static readonly MetadataVersion Minimum = new(7);

    /// <summary>The newest stable level: 4.4-IV2.</summary>
    public static readonly MetadataVersion Latest = new(33);

    /// <summary>Gets whether SCRAM credentials can be written.</summary>
    public bool SupportsScram => Level >= 11;

    /// <summary>
    /// Gets whether the leader epoch must be raised when the ISR shrinks. Followers of versions without the fix for KAFKA-15021 rely on it.
    /// </summary>
    public bool BumpsLeaderEpochOnIsrShrink => Level < 12;

    /// <summary>Gets whether metadata transactions can be written (KIP-868).</summary>
    public bool SupportsTransactions => Level >= 13;

    /// <summary>Gets whether delegation tokens can be written.</summary>
    public bool SupportsDelegationTokens => Level >= 14;

    /// <summary>Gets whether controllers register (KIP-919).</summary>
    public bool SupportsControllerRegistration => Level >= 15;

    /// <summary>Gets whether partition records contain the log directories of replicas (KIP-858).</summary>
    public bool SupportsDirectories => Level >= 17;

    /// <summary>Gets whether partition records can contain eligible leader replicas (KIP-966).</summary>
    public bool SupportsElr => Level >= 23;

    /// <summary>Gets whether log directories can be cordoned, so that they get no new replicas (KIP-1066).</summary>
    public bool SupportsCordonedDirectories => Level >= 30;

    /// <summary>Gets whether the hosts of access control entries can be ranges of addresses (KIP-1276).</summary>
    public bool SupportsAddressRanges => Level >= 32;

    /// <summary>Gets whether controllers can be unregistered.</summary>
    public bool SupportsControllerUnregistration => Level >= 33;

    /// <summary>
    /// Gets the version of RegisterBrokerRecord. 1 adds controlled shutdown, 2 the migration flag, 3 log directories, 4 cordoned
    /// directories.
    /// </summary>
    public short RegisterBrokerRecordVersion =>
        SupportsCordonedDirectories ? (short)4
        : SupportsDirectories ? (short)3
        : Level >= 8 ? (short)2
        : (short)1;

    /// <summary>Gets the version of PartitionRecord. 1 adds log directories, 2 eligible leader replicas.</summary>
    public short PartitionRecordVersion =>
        SupportsElr ? (short)2
        : SupportsDirectories ? (short)1
        : (short)0;

    /// <summary>Gets the version of PartitionChangeRecord. 1 adds log directories, 2 eligible leader replicas.</summary>
    public short PartitionChangeRecordVersion => PartitionRecordVersion;

    /// <summary>Gets the version of the Fetch requests of followers.</summary>
    public short FetchRequestVersion =>
        Level switch
        {
            >= 27 => 18,
            >= 21 => 17,
            >= 19 => 16,
            >= 10 => 15,
            >= 9 => 14,
            _ => 13,
        };

    /// <summary>Gets the version of the ListOffsets requests of followers.</summary>
    public short ListOffsetsRequestVersion =>
        Level switch
        {
            >= 29 => 11,
            >= 25 => 10,
            >= 21 => 9,
            >= 9 => 8,
            _ => 7,
        };

    /// <summary>Gets whether this version of Moldau can run at the level.</summary>
    public bool IsSupported => Level >= Minimum.Level && Level <= Latest.Level;

    /// <summary>Gets Kafka's name, for example <c>4.4-IV2</c>, or the number if there is none.</summary>
    public string Name => MetadataVersionTable.Find(Level)?.Name ?? Level.ToString();

    /// <summary>Parses a name such as <c>4.4-IV2</c>, or a release such as <c>4.4</c>, which stands for its last level.</summary>
    public static bool TryParse([NotNullWhen(true)] string? text, out MetadataVersion version)
    {
        version = default;
        foreach (MetadataVersionInfo info in MetadataVersionTable.All)
        {
            if (info.Name == text || info.Release == text)
                version = new MetadataVersion(info.Level);
        }

        return version.Level != 0;
    }

    public int CompareTo(MetadataVersion other) => Level.CompareTo(other.Level);

    public override string ToString() => Name;
}
