using System.Collections.Immutable;
using Moldau.Metadata.Features;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Image;

/// <summary>Represents the registered brokers and controllers. Immutable.</summary>
public sealed record ClusterImage
{
    /// <summary>An image without registrations.</summary>
    public static readonly ClusterImage Empty = new();

    /// <summary>Gets the brokers by id.</summary>
    public ImmutableSortedDictionary<int, BrokerRegistration> Brokers { get; init; } =
        ImmutableSortedDictionary<int, BrokerRegistration>.Empty;

    /// <summary>Gets the controllers by id.</summary>
    public ImmutableSortedDictionary<int, ControllerRegistration> Controllers { get; init; } =
        ImmutableSortedDictionary<int, ControllerRegistration>.Empty;

    /// <summary>Returns the registration of a broker; null if it is not registered.</summary>
    public BrokerRegistration? Broker(int id) => Brokers.GetValueOrDefault(id);

    /// <summary>Returns whether a broker is registered, not fenced and not shutting down.</summary>
    public bool IsActive(int broker) => Broker(broker) is { IsActive: true };

    /// <summary>
    /// Returns a Moldau broker that does not have a level of <c>moldau.version</c>; null if all have it. Apache Kafka's brokers do not count.
    /// </summary>
    public BrokerRegistration? FindBelowMoldauLevel(short level) =>
        Brokers.Values.FirstOrDefault(broker => broker.IsMoldau && broker.SupportedFeatures[FeatureCatalog.MoldauVersion].Max < level);

    /// <summary>Returns whether every broker, and so every share coordinator, joins the finished ranges of a share partition.</summary>
    public bool JoinsShareRanges() =>
        Brokers.Values.All(static broker =>
            broker.SupportedFeatures.GetValueOrDefault(FeatureCatalog.MoldauVersion).Max >= FeatureCatalog.MoldauWithPolicies
        );

    /// <summary>Returns whether a controller is registered with <see cref="FeatureCatalog.FastFailover"/>.</summary>
    public bool HasFastFailover(int controller) =>
        Controllers.GetValueOrDefault(controller)?.SupportedFeatures.ContainsKey(FeatureCatalog.FastFailover) == true;

    /// <summary>Returns whether a controller keeps the session of a broker that waits for other replicas before it registers.</summary>
    public bool AwaitsStartingBrokers(int controller) => Controllers.GetValueOrDefault(controller) is { IsMoldau: true };

    /// <summary>Returns whether a controller is registered with <see cref="FeatureCatalog.Demotion"/>.</summary>
    public bool HasDemotion(int controller) =>
        Controllers.GetValueOrDefault(controller)?.SupportedFeatures.ContainsKey(FeatureCatalog.Demotion) == true;

    internal ClusterImage Replay(RegisterBrokerRecord record) =>
        this with
        {
            Brokers = Brokers.SetItem(record.BrokerId, BrokerRegistration.From(record)),
        };

    internal ClusterImage Replay(UnregisterBrokerRecord record)
    {
        Existing(record.BrokerId, record.BrokerEpoch, nameof(UnregisterBrokerRecord));
        return this with { Brokers = Brokers.Remove(record.BrokerId) };
    }

    internal ClusterImage Replay(FenceBrokerRecord record) =>
        With(Existing(record.Id, record.Epoch, nameof(FenceBrokerRecord)) with { Fenced = true });

    internal ClusterImage Replay(UnfenceBrokerRecord record) =>
        With(Existing(record.Id, record.Epoch, nameof(UnfenceBrokerRecord)) with { Fenced = false });

    internal ClusterImage Replay(BrokerRegistrationChangeRecord record)
    {
        BrokerRegistration broker = Existing(record.BrokerId, record.BrokerEpoch, nameof(BrokerRegistrationChangeRecord));
        if (record.Fenced is < -1 or > 1)
            throw new MetadataReplayException(
                $"BrokerRegistrationChangeRecord for broker {record.BrokerId}: unknown value {record.Fenced} of Fenced"
            );
        if (record.InControlledShutdown is < 0 or > 1)
        {
            throw new MetadataReplayException(
                $"BrokerRegistrationChangeRecord for broker {record.BrokerId}: unknown value {record.InControlledShutdown} of InControlledShutdown"
            );
        }

        return With(
            broker with
            {
                Fenced = record.Fenced == 0 ? broker.Fenced : record.Fenced == 1,
                InControlledShutdown = record.InControlledShutdown == 1 || broker.InControlledShutdown,
                Directories = record.LogDirs.Count == 0 ? broker.Directories : [.. record.LogDirs],
                CordonedDirectories = record.CordonedLogDirs is { } cordoned ? [.. cordoned] : broker.CordonedDirectories,
            }
        );
    }

    internal ClusterImage Replay(RegisterControllerRecord record) =>
        this with
        {
            Controllers = Controllers.SetItem(record.ControllerId, ControllerRegistration.From(record)),
        };

    internal ClusterImage Replay(UnregisterControllerRecord record)
    {
        if (!Controllers.ContainsKey(record.ControllerId))
            throw new MetadataReplayException($"UnregisterControllerRecord for controller {record.ControllerId}, which is not registered");
        return this with { Controllers = Controllers.Remove(record.ControllerId) };
    }

    private ClusterImage With(BrokerRegistration broker) => this with { Brokers = Brokers.SetItem(broker.Id, broker) };

    private BrokerRegistration Existing(int id, long epoch, string record)
    {
        BrokerRegistration? broker = Broker(id);
        if (broker is null)
            throw new MetadataReplayException($"{record} for broker {id}, which is not registered");
        if (broker.Epoch != epoch)
            throw new MetadataReplayException($"{record} for broker {id} at epoch {epoch}, which is registered at epoch {broker.Epoch}");
        return broker;
    }
}
