using Moldau.Metadata.Demoting;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Runtime;

namespace Moldau.Broker.Publishing;

/// <summary>
/// Holds the cluster's metadata as published on this node: an immutable image that is replaced once the node has applied all changes.
/// Readers that take the reference once see a consistent state. Thread-safe; only the publisher writes.
/// </summary>
internal sealed class MetadataCache
{
    private readonly Lock gate = new();
    private readonly List<(Func<MetadataImage, bool> Holds, TaskCompletionSource Done)> conditions = [];
    private volatile MetadataImage image = MetadataImage.Empty;
    private volatile DemotionSet demotions = DemotionSet.Empty;

    /// <summary>Gets the current image.</summary>
    public MetadataImage Image => image;

    /// <summary>Gets or sets the brokers of the image that the partitions apply before it is published; null if there is none.</summary>
    public ClusterImage? Upcoming
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Gets or sets the offset after which the metadata log has changed only the states of nodes and replicas. After a snapshot, it is at
    /// least that of the snapshot. It may be ahead of the image.
    /// </summary>
    public long SettingsOffset
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Gets or sets the node id of the active controller; -1 if there is none.</summary>
    public int ControllerId { get; set; } = -1;

    /// <summary>Gets the demotions in effect: none under a controller that would never end them, such as one of Apache Kafka.</summary>
    public DemotionSet Demotions => ControllerId is >= 0 and var id && !image.Cluster.HasDemotion(id) ? DemotionSet.Empty : demotions;

    /// <summary>Gets whether there are enough brokers, and neither a running one nor the active controller lacks demotion.</summary>
    public bool MayDemote =>
        image.Cluster is { Brokers.Count: >= DelayComparison.BrokersMin } cluster
        && (ControllerId < 0 || cluster.HasDemotion(ControllerId))
        && cluster.Brokers.Values.All(static each => each.Fenced || each.SupportedFeatures.ContainsKey(FeatureCatalog.Demotion));

    /// <summary>Gets the leaders that are newer than the image.</summary>
    public SuccessorTable Successors { get; } = new();

    /// <summary>Raised when an image with other brokers or demotions has been published.</summary>
    public event Action? BrokersChanged;

    /// <summary>Replaces the image, and completes the waits that it satisfies.</summary>
    public void Publish(MetadataImage next)
    {
        bool haveBrokersChanged;
        lock (gate)
        {
            DemotionSet demoted = demotions.Update(next);
            haveBrokersChanged = !ReferenceEquals(image.Cluster, next.Cluster) || demoted != demotions;
            demotions = demoted;
            image = next;
            conditions.RemoveAll(condition => condition.Holds(next) && condition.Done.TrySetResult());
        }

        if (haveBrokersChanged)
            BrokersChanged?.Invoke();
    }

    /// <summary>
    /// Completes when this node has applied the metadata log up to an offset, so that a client finds a change in effect when it gets the
    /// response.
    /// </summary>
    public Task WaitForAsync(long offset) => WaitUntilAsync(current => current.Provenance.LastContainedOffset >= offset);

    /// <summary>Completes when the image satisfies a condition.</summary>
    public Task WaitUntilAsync(Func<MetadataImage, bool> condition)
    {
        lock (gate)
        {
            if (condition(image))
                return Task.CompletedTask;
            var wait = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            conditions.Add((condition, wait));
            return wait.Task;
        }
    }

    /// <summary>Waits until the image satisfies a condition, for a limited time. Returns whether it does.</summary>
    public async Task<bool> HoldsWithinAsync(Func<MetadataImage, bool> condition, TimeSpan time, IScheduler scheduler)
    {
        // After the time, the next publication forgets the condition.
        bool isOver = false;
        bool holds = await WaitUntilAsync(current => Volatile.Read(ref isOver) || condition(current)).EndsWithinAsync(time, scheduler);
        Volatile.Write(ref isOver, true);
        return holds;
    }

    /// <summary>
    /// Returns the endpoint of a broker for clients of a listener; null if the broker is not registered, is fenced or has no such listener.
    /// </summary>
    public Endpoint? Reach(int brokerId, string listener) =>
        image.Cluster.Broker(brokerId) is { Fenced: false } broker ? EndpointOf(broker, listener) : null;

    /// <summary>Returns the endpoint of a broker's listener; null if there is none.</summary>
    public static Endpoint? EndpointOf(BrokerRegistration broker, string listener)
    {
        foreach (Endpoint endpoint in broker.Listeners)
        {
            if (string.Equals(endpoint.Name, listener, StringComparison.OrdinalIgnoreCase))
                return endpoint;
        }

        return null;
    }
}
