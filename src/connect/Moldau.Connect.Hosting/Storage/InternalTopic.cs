using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Protocol;
using Moldau.ServiceSupport.Topics;

namespace Moldau.Connect.Hosting.Storage;

/// <summary>Provides a base class for the three compacted topics of a Connect cluster.</summary>
/// <param name="client">The client.</param>
/// <param name="definition">How to create the topic. The replication factor 0 stands for <see cref="TopicSetup.CreateAsync"/>'s default.</param>
/// <param name="content">What the topic holds, for messages.</param>
/// <param name="isFenced">Whether it has one partition and one writer at a time.</param>
/// <param name="logger">The log.</param>
internal abstract class InternalTopic<TState>(KafkaClient client, NewTopic definition, string content, bool isFenced, ILogger logger)
    : TopicReplay<TState>(
        client,
        new StateTopic(definition.Name, "The Connect worker", content, $"goes on with the {content} that it knows") { IsFenced = isFenced },
        Limits.ReadTime,
        logger
    )
    where TState : class
{
    /// <summary>Gets whether a missing topic is created (KIP-1209).</summary>
    public bool IsCreated { get; init; } = true;

    /// <inheritdoc/>
    public override Task CreateAsync(CancellationToken cancellation) =>
        IsCreated
            ? TopicSetup.CreateAsync(Client.Admin, definition, cancellation)
            : throw Unfit("does not exist, and internal.topics.automatic.creation.enable is false. Create it with cleanup.policy=compact");

    /// <summary>Creates the topic if it is missing, and checks that it keeps what is written to it.</summary>
    /// <exception cref="KafkaException">The topic cannot be created, or has the wrong settings.</exception>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        TopicMetadata found = (await Client.Admin.Topics.DescribeAsync([definition.Name], cancellation))[0];
        if (found.Error == ErrorCode.UnknownTopicOrPartition)
            await CreateAsync(cancellation);
        else if (Subject.IsFenced && found.Partitions.Count > 1)
            throw Unfit($"has {found.Partitions.Count} partitions, but the order of its records needs exactly one");
        else if (await TopicSetup.FindPolicyAsync(Client.Admin, definition.Name, cancellation) is { } policy and not "compact")
            throw Unfit($"has cleanup.policy={policy}, with which retention would delete them: set cleanup.policy=compact");
    }

    private KafkaException Unfit(string problem) =>
        new(ErrorCode.PolicyViolation, $"the topic '{definition.Name}' for the {Subject.Content} {problem}");
}
