using System.Collections.Immutable;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Image;

/// <summary>Represents an address at which a node accepts connections.</summary>
/// <param name="Name">The listener's name.</param>
/// <param name="Host">The host to connect to.</param>
/// <param name="Port">The port, 0-65535.</param>
/// <param name="SecurityProtocol">The security protocol: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL.</param>
public sealed record Endpoint(string Name, string Host, int Port, short SecurityProtocol);

/// <summary>Represents the registration of a broker. Immutable.</summary>
public sealed record BrokerRegistration
{
    /// <summary>Gets the id of the broker.</summary>
    public required int Id { get; init; }

    /// <summary>
    /// Gets the broker epoch, which the controller assigns at the registration: the offset of its first record. Requests with an older
    /// epoch are stale.
    /// </summary>
    public required long Epoch { get; init; }

    /// <summary>Gets the random id that the broker generates at each start.</summary>
    public required Uuid IncarnationId { get; init; }

    /// <summary>Gets the listeners in the order of the registration.</summary>
    public required ImmutableArray<Endpoint> Listeners { get; init; }

    /// <summary>Gets the supported levels by feature.</summary>
    public required ImmutableSortedDictionary<string, LevelRange> SupportedFeatures { get; init; }

    /// <summary>Gets the rack; null if there is none.</summary>
    public string? Rack { get; init; }

    /// <summary>Gets whether the broker is fenced. A fenced broker is in no ISR and leads no partition.</summary>
    public required bool Fenced { get; init; }

    /// <summary>Gets whether the broker is shutting down and its partitions are being moved to other leaders.</summary>
    public bool InControlledShutdown { get; init; }

    /// <summary>Gets whether the broker was migrating from ZooKeeper; always false in records of 4.x.</summary>
    public bool IsMigratingZkBroker { get; init; }

    /// <summary>Gets the online log directories; empty if the broker registered before KIP-858.</summary>
    public ImmutableArray<Uuid> Directories { get; init; } = [];

    /// <summary>Gets the directories that get no new replicas; null if the broker has never reported them.</summary>
    public ImmutableArray<Uuid>? CordonedDirectories { get; init; }

    /// <summary>Gets whether the broker is neither fenced nor shutting down.</summary>
    public bool IsActive => !Fenced && !InControlledShutdown;

    /// <summary>Gets whether new replicas may be placed on the broker.</summary>
    public bool HasUncordonedDirectories =>
        Directories.IsEmpty || CordonedDirectories is not { } cordoned || Directories.Any(dir => !cordoned.Contains(dir));

    /// <summary>Gets the directory to record for a new replica. It is known if the broker has only one.</summary>
    public Uuid DefaultDirectory =>
        Directories.Length switch
        {
            0 => Uuid.MigratingDirectory,
            1 => Directories[0],
            _ => Uuid.UnassignedDirectory,
        };

    /// <summary>Gets whether the broker is a Moldau node, and not one of Apache Kafka.</summary>
    public bool IsMoldau => SupportedFeatures.ContainsKey(FeatureCatalog.MoldauVersion);

    /// <summary>Gets whether the broker knows the write mode of topics, so that it may have replicas of mirror topics.</summary>
    public bool ServesMirrors => IsMoldau;

    /// <summary>Gets whether the broker checks records against their schemas, so that it may have replicas of topics that ask for that.</summary>
    public bool ValidatesSchemas =>
        SupportedFeatures.GetValueOrDefault(FeatureCatalog.MoldauVersion).Max >= FeatureCatalog.MoldauWithPolicies;

    /// <summary>Gets whether the broker compares its log with that of a leader which may be of another history.</summary>
    public bool ComparesHistories => IsMoldau;

    /// <summary>
    /// Returns whether a replica in a directory can be served. A replica that is not assigned to a directory yet can be; one in a lost
    /// directory cannot.
    /// </summary>
    public bool HasOnlineDirectory(Uuid directory)
    {
        if (directory == Uuid.MigratingDirectory || directory == Uuid.UnassignedDirectory)
            return true;
        if (directory == Uuid.LostDirectory)
            return false;
        return Directories.IsEmpty || Directories.Contains(directory);
    }

    /// <summary>Returns the listener with a name; null if there is none.</summary>
    public Endpoint? Listener(string name)
    {
        foreach (Endpoint endpoint in Listeners)
        {
            if (endpoint.Name == name)
                return endpoint;
        }

        return null;
    }

    /// <summary>Returns the registration that a record describes.</summary>
    public static BrokerRegistration From(RegisterBrokerRecord record) =>
        new()
        {
            Id = record.BrokerId,
            Epoch = record.BrokerEpoch,
            IncarnationId = record.IncarnationId,
            Listeners = [.. record.EndPoints.Select(e => new Endpoint(e.Name, e.Host, e.Port, e.SecurityProtocol))],
            SupportedFeatures = record.Features.ToImmutableSortedDictionary(
                f => f.Name,
                f => new LevelRange(f.MinSupportedVersion, f.MaxSupportedVersion),
                StringComparer.Ordinal
            ),
            Rack = record.Rack,
            Fenced = record.Fenced,
            InControlledShutdown = record.InControlledShutdown,
            IsMigratingZkBroker = record.IsMigratingZkBroker,
            Directories = [.. record.LogDirs],
            CordonedDirectories = record.CordonedLogDirs is { } cordoned ? [.. cordoned] : null,
        };

    /// <summary>Returns the record of this registration, without the fields that the metadata.version does not support.</summary>
    public MetadataRecord ToRecord(MetadataVersion version)
    {
        var record = new RegisterBrokerRecord
        {
            BrokerId = Id,
            BrokerEpoch = Epoch,
            IncarnationId = IncarnationId,
            Rack = Rack,
            Fenced = Fenced,
            InControlledShutdown = InControlledShutdown,
            IsMigratingZkBroker = IsMigratingZkBroker && version.RegisterBrokerRecordVersion >= 2,
        };
        foreach (Endpoint e in Listeners)
        {
            record.EndPoints.Add(
                new RegisterBrokerRecord.BrokerEndpoint
                {
                    Name = e.Name,
                    Host = e.Host,
                    Port = (ushort)e.Port,
                    SecurityProtocol = e.SecurityProtocol,
                }
            );
        }

        foreach ((string name, LevelRange range) in SupportedFeatures)
        {
            record.Features.Add(
                new RegisterBrokerRecord.BrokerFeature
                {
                    Name = name,
                    MinSupportedVersion = range.Min,
                    MaxSupportedVersion = range.Max,
                }
            );
        }

        if (version.SupportsDirectories)
            record.LogDirs = [.. Directories];
        if (version.SupportsCordonedDirectories && CordonedDirectories is { } cordoned)
            record.CordonedLogDirs = [.. cordoned];
        return new MetadataRecord(record, version.RegisterBrokerRecordVersion);
    }

    /// <summary>Returns whether all fields are equal; collections are compared by content.</summary>
    public bool Equals(BrokerRegistration? other) =>
        other is not null
        && Id == other.Id
        && Epoch == other.Epoch
        && IncarnationId == other.IncarnationId
        && Rack == other.Rack
        && Fenced == other.Fenced
        && InControlledShutdown == other.InControlledShutdown
        && IsMigratingZkBroker == other.IsMigratingZkBroker
        && Listeners.SequenceEqual(other.Listeners)
        && SupportedFeatures.SequenceEqual(other.SupportedFeatures)
        && Directories.SequenceEqual(other.Directories)
        && CordonedDirectories.HasValue == other.CordonedDirectories.HasValue
        && (CordonedDirectories is not { } mine || mine.SequenceEqual(other.CordonedDirectories!.Value));

    public override int GetHashCode() => HashCode.Combine(Id, Epoch, IncarnationId);
}
