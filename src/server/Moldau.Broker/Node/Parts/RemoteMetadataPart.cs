using Moldau.Broker.Configuration;
using Moldau.Broker.Publishing;
using Moldau.Broker.Scheduling;
using Moldau.Broker.Tiering.Metadata;
using Moldau.Metadata;

namespace Moldau.Broker.Node.Parts;

/// <summary>Reads and writes <c>__remote_log_metadata</c> on a broker that has a store.</summary>
/// <param name="node">The node.</param>
/// <param name="topics">Returns the part that creates topics. It starts later than this one, but before metadata is published.</param>
internal sealed class RemoteMetadataPart(NodeContext node, Func<TopicsPart> topics) : NodePart
{
    private RemoteLogTopic? topic;

    public override IEnumerable<IMetadataObserver> MetadataObservers => topic is null ? [] : [topic];

    public override Task StartAsync(CancellationToken cancellation)
    {
        node.RemoteMetadata = topic = new RemoteLogTopic(
            node.Options.NodeId,
            RemoteLogTopicOptions.From(node.Options.Values),
            CreateAsync,
            () => node.Channel("remote-log-metadata", RemoteLogLeader.PollWait),
            node.Scheduler,
            node.Logger
        );
        return Task.CompletedTask;
    }

    // Also a client that asks for the missing topic then gets it with these settings, and not with a retention that loses the segments.
    public override void HasStarted(NodePart part)
    {
        if (topic is not null && part is TopicsPart started)
            started.AutoCreation.InternalTopics = [.. started.AutoCreation.InternalTopics, topic.Description];
    }

    public override Task StopAsync(bool clean) => topic is null ? Task.CompletedTask : topic.DisposeAsync().AsTask();

    private async Task CreateAsync()
    {
        var created = new Waiter();
        topics().AutoCreation.Begin(TopicNames.RemoteLogMetadata, created);
        await created.WaitAsync();
    }
}
