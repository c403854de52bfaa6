using Moldau.Broker.Insight;
using Moldau.Broker.Publishing;
using Moldau.Broker.Quotas;
using Moldau.Broker.Scheduling;
using Moldau.Insight;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Control;
using Moldau.Metadata.Policies;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Creates missing topics that clients ask for, and internal topics when they are first needed. Sends one request at a time for each topic.
/// Other nodes may create the same topic at the same time.
/// Thread-safe.
/// </summary>
internal sealed class TopicAutoCreation(
    IControllerChannel controller,
    MetadataCache metadata,
    NodeOptions options,
    CreationFailures failures,
    IScheduler scheduler
)
{
    /// <summary>
    /// Maximum number of topics that are being created automatically. Further ones are created when clients repeat their request.
    /// </summary>
    private const int TopicsCreatedAtOnce = 1000;

    private readonly Lock gate = new();
    private readonly Dictionary<string, List<Waiter>> inProgress = new(StringComparer.Ordinal);

    /// <summary>Gets or sets the topics that are created as their coordinators describe them.</summary>
    public IReadOnlyList<InternalTopic> InternalTopics { get; set; } = [];

    /// <summary>Gets or sets the test for names under which a built-in service is about to create a topic.</summary>
    public Predicate<string> IsReserved { get; set; } = static _ => false;

    /// <summary>Gets the quota for creating partitions, which the topics count towards; null: none.</summary>
    public MutationQuotaLimiter? Quotas { get; init; }

    /// <summary>Gets the events, which name the client that a topic was created for; null: none.</summary>
    public EventLog? Events { get; init; }

    /// <summary>
    /// Starts to create a topic if <c>auto.create.topics.enable</c> and the permissions of the client allow it. Returns
    /// UNKNOWN_TOPIC_OR_PARTITION even if the creation begins: clients retry until the topic exists.
    /// </summary>
    public ErrorCode Begin(string topic, Access access)
    {
        if (!options.Values.Get(TopicDefaultKeys.AutoCreateTopicsEnable) || topic == TopicNames.Mirrors)
            return ErrorCode.UnknownTopicOrPartition;
        if (IsReserved(topic) || MirrorRules.ReservedIn(metadata.Image).Contains(topic))
            return ErrorCode.UnknownTopicOrPartition;
        // Quietly: the controller checks and records the permission when it creates the topic. A refusal ends here, and is recorded by the
        // second check.
        if ((access with { IsQuiet = true }).Check(ApiKey.CreateTopics, ResourceType.Topic, topic) is not ErrorCode.None and var refusal)
        {
            access.Check(ApiKey.CreateTopics, ResourceType.Topic, topic);
            return refusal;
        }

        // Without the description of a coordinator the topic would get the default cleanup policy, and lose records.
        if (!TopicNames.IsInternal(topic) || Find(topic) is not null)
            StartCreation(topic, null, access.IsRestricted || Quotas is { IsSet: true } ? access : Access.Unrestricted, access);
        return ErrorCode.UnknownTopicOrPartition;
    }

    /// <summary>
    /// Starts to create an internal topic. Ends the waiter when this node has published the topic, whichever node has created it, or when
    /// the creation has failed.
    /// </summary>
    public void Begin(string topic, Waiter waiter) => StartCreation(topic, waiter, Access.Unrestricted, client: null);

    private void StartCreation(string topic, Waiter? waiter, Access access, Access? client)
    {
        lock (gate)
        {
            bool isInProgress = inProgress.TryGetValue(topic, out List<Waiter>? waiting);
            if (!isInProgress && inProgress.Count < TopicsCreatedAtOnce)
                inProgress.Add(topic, waiting = []);
            if (waiter is not null && waiting is not null)
                waiting.Add(waiter);
            else
                waiter?.TryEnd(false);
            if (isInProgress || waiting is null)
                return;
        }

        _ = CreateAsync(topic, access, client);
    }

    // In the name of the client, whose permissions and quota the controller checks.
    private async Task CreateAsync(string topic, Access access, Access? client)
    {
        try
        {
            var request = new CreateTopicsRequest { TimeoutMs = options.Values.Get(ListenerKeys.RequestTimeoutMs) };
            Describe(request.Topics.Add(), topic);
            CreateTopicsResponse? response = await controller.SendForAsync(access, request);
            if (response is null)
                return;
            foreach (CreateTopicsResponse.CreatableTopicResult result in response.Topics)
            {
                var error = (ErrorCode)result.ErrorCode;
                failures.Report(topic, error, result.ErrorMessage);
                if (error == ErrorCode.None && client is not null)
                    Events?.Add(
                        EventCatalog.TopicCreated.Of(topic).By(client, client.ClientId).With(EventField.Change, "auto.create.topics.enable")
                    );
                // The controller is ahead of this node. The time is limited: the topic may be deleted before this node has seen it.
                if (error is ErrorCode.None or ErrorCode.TopicAlreadyExists)
                    await metadata.HoldsWithinAsync(image => image.Topics.Find(topic) is not null, Limits.CreatedTopicWait, scheduler);
            }
        }
        finally
        {
            List<Waiter>? waiting;
            lock (gate)
                inProgress.Remove(topic, out waiting);
            foreach (Waiter waiter in waiting!)
                waiter.TryEnd(true);
        }
    }

    private void Describe(CreateTopicsRequest.CreatableTopic topic, string name)
    {
        if (Find(name) is { } described)
        {
            described.WriteTo(topic);
            return;
        }

        topic.Name = name;
        // -1: the default of the controller, which may be configured differently.
        topic.NumPartitions = options.Values.Has(TopicDefaultKeys.NumPartitions) ? options.Values.Get(TopicDefaultKeys.NumPartitions) : -1;
        // The client has named no replication factor, so the policy raises this broker's default as it raises that of the controller.
        int least = TopicPolicies.Of(metadata.Image).For(name)?.LeastFactor ?? 0;
        topic.ReplicationFactor = options.Values.Has(TopicDefaultKeys.DefaultReplicationFactor)
            ? (short)Math.Max(least, options.Values.Get(TopicDefaultKeys.DefaultReplicationFactor))
            : (short)-1;
    }

    // A client that asks for the topic of a service must not create it with the defaults of users' topics.
    private InternalTopic? Find(string name) =>
        InternalTopics.FirstOrDefault(topic => topic.Name == name) ?? InternalTopic.OfService(name, options.Values, metadata.Image.Cluster);
}
