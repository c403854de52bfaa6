using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Insight;

namespace Moldau.Broker.Node;

/// <summary>
/// Represents a part of a node that is started and stopped with the node and may serve APIs. Parts start in the order of
/// <see cref="NodeComposition"/> and stop in the reverse order, so that a part can use all earlier parts while it runs.
/// </summary>
internal abstract class NodePart
{
    /// <summary>Gets the handlers of the APIs that this part serves. Read once, before the node registers with the controller.</summary>
    public virtual IEnumerable<ApiHandler> Handlers => [];

    /// <summary>Gets the observers that are notified of metadata changes. Read once, by <see cref="Parts.PublisherPart"/>.</summary>
    public virtual IEnumerable<IMetadataObserver> MetadataObservers => [];

    /// <summary>Gets the use of the part's bounded resources, for the doctor. Read by any thread while the node serves requests.</summary>
    public virtual IEnumerable<ResourceUse> Resources => [];

    /// <summary>Starts the part. All earlier parts have started.</summary>
    public virtual Task StartAsync(CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Called after this part or a later one has started, while the node may still wait for the others.</summary>
    public virtual void HasStarted(NodePart part) { }

    /// <summary>Called after all parts have started.</summary>
    public virtual void AllStarted() { }

    /// <summary>
    /// Removes what the part has counted for clients, groups and topics that are gone. Called about every 30 seconds while the node serves
    /// requests, whether or not anybody reads the counts.
    /// </summary>
    public virtual void Sweep() { }

    /// <summary>Stops the part. All later parts have stopped. Also called if the start of this part has failed.</summary>
    /// <param name="clean">Whether to complete work in progress. False after a fatal error: the part stops at once, and the logs are not
    /// marked as cleanly closed.</param>
    public virtual Task StopAsync(bool clean) => Task.CompletedTask;
}
