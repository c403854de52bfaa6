using Moldau.Broker.Controllers;
using Moldau.Broker.Coordination.Runtime;
using Moldau.Broker.Coordination.Sharing.Exchanges;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Scheduling;
using Moldau.Client;
using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Coordination.Sharing;

/// <summary>
/// Sends requests about share partitions to their coordinators: directly if that is this node. Creates <c>__share_group_state</c> when it is
/// first needed. Thread-safe.
/// </summary>
/// <param name="coordinator">The coordinator of this node.</param>
/// <param name="metadata">Knows which node coordinates a share partition.</param>
/// <param name="topics">Creates the topic.</param>
/// <param name="self">This node.</param>
/// <param name="brokers">The connections to the other coordinators.</param>
/// <param name="purgatory">Ends the wait for the topic.</param>
/// <param name="scheduler">Measures the pauses between attempts.</param>
internal sealed class ShareStateClient(
    ShareCoordinator coordinator,
    MetadataCache metadata,
    TopicAutoCreation topics,
    BrokerId self,
    BrokerChannel brokers,
    Purgatory purgatory,
    IScheduler scheduler
) : RequestBatcher<ShareStateRequest, ShareStateAnswer>, IShardQuestions
{
    /// <summary>How long a request is repeated. Members wait 30 seconds for the answer to an acknowledgement.</summary>
    private static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The pauses before a request is repeated. A coordinator learns of a new topic within milliseconds of this node, but a new one may take
    /// long to load its state.
    /// </summary>
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(2),
        LongestPause = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Sends a request. The task never fails. A write whose answer was lost is repeated, which changes nothing if it has been made.
    /// </summary>
    public async Task<ShareStateAnswer> AskAsync(ShareStateRequest request)
    {
        long deadline = purgatory.DeadlineAfter(RetryTime);
        for (int failures = 0; ; failures++)
        {
            ShareStateAnswer answer = await TryAsync(request, deadline);
            if (!IsRepeated(request, answer.Error) || purgatory.DeadlineAfter(LongestPause) >= deadline)
                return answer;
            await scheduler.Delay(Backoff.WithoutJitter(FirstPause, LongestPause, failures));
        }
    }

    /// <summary>Sends requests, and returns the answers in their order.</summary>
    public Task<IReadOnlyList<ShareStateAnswer>> AskAsync(IReadOnlyList<ShareStateRequest> requests) =>
        TaskResults.InOrderAsync(requests.Select(AskAsync));

    async Task<Outcome<TAnswer>> IShardQuestions.AskAsync<TAnswer>(ShardQuestion<TAnswer> question)
    {
        var requests = (ShareStateBatch)(object)question;
        return new Outcome<TAnswer>(ErrorCode.None, (TAnswer)await AskAsync(requests.Requests));
    }

    protected override async Task<IReadOnlyList<ShareStateAnswer>> SendAsync(Route route, IReadOnlyList<ShareStateRequest> items)
    {
        var answers = new ShareStateAnswer[items.Count];
        int[] left = [.. Enumerable.Range(0, items.Count)];
        while (left.Length > 0)
        {
            // Requests for the same share partition keep their order.
            HashSet<int> next = [.. left.DistinctBy(i => items[i].Key)];
            // A message has requests of one kind for one group. The messages are on their way together.
            Task[] running =
            [
                .. next.GroupBy(i => (items[i].GetType(), items[i].Key.GroupId))
                    .Select(message => SendAsync(route, items, [.. message], answers)),
            ];
            foreach (Task sent in running)
                await sent;
            left = [.. left.Where(i => !next.Contains(i))];
        }

        return answers;
    }

    private async Task SendAsync(Route route, IReadOnlyList<ShareStateRequest> items, int[] indexes, ShareStateAnswer[] answers)
    {
        Dictionary<SharePartitionKey, ShareStateAnswer> received = [];
        ErrorCode missing = ErrorCode.UnknownServerError;
        try
        {
            received = await ExchangeOf(items[indexes[0]]).SendAsync(brokers, route, [.. indexes.Select(i => items[i])]);
        }
        catch (KafkaException)
        {
            missing = ErrorCode.NetworkException;
        }

        foreach (int i in indexes)
            answers[i] = received.GetValueOrDefault(items[i].Key) ?? new ShareStateAnswer(missing);
    }

    private static IStateExchange ExchangeOf(ShareStateRequest request) =>
        request switch
        {
            InitializeShareState => new InitializeExchange(),
            ReadShareState => new ReadExchange(),
            WriteShareState => new WriteExchange(),
            DeleteShareState => new DeleteExchange(),
            SummarizeShareState => new SummaryExchange(),
        };

    // The coordinator may learn of a new topic later than this node.
    private bool IsRepeated(ShareStateRequest request, ErrorCode error) =>
        error
            is ErrorCode.NetworkException
                or ErrorCode.NotCoordinator
                or ErrorCode.CoordinatorNotAvailable
                or ErrorCode.CoordinatorLoadInProgress
        || (
            error == ErrorCode.UnknownTopicOrPartition
            && metadata.Image.Topics.Find(request.Key.TopicId)?.Partition(request.Key.Partition) is not null
        );

    private async Task<ShareStateAnswer> TryAsync(ShareStateRequest request, long deadline)
    {
        if (metadata.Image.Topics.Find(TopicNames.ShareGroupState) is not { } topic)
        {
            var created = new Waiter();
            topics.Begin(TopicNames.ShareGroupState, created);
            await purgatory.WaitAsync(created, deadline, CancellationToken.None);
            return new ShareStateAnswer(ErrorCode.CoordinatorNotAvailable);
        }

        int shard = coordinator.Shards.PartitionOf(request.Key.ToString());
        if (topic.Partition(shard) is not { Leader: >= 0 and var leader })
            return new ShareStateAnswer(ErrorCode.CoordinatorNotAvailable);
        // Without a batch: one flush covers what is written at the same time.
        if (leader == self)
            return (await coordinator.HandleAsync([request]))[0];
        try
        {
            return await AskAsync(new BrokerId(leader), shard, request);
        }
        catch (KafkaException full)
        {
            return new ShareStateAnswer(ErrorCode.CoordinatorNotAvailable, null, full.Message);
        }
    }
}
