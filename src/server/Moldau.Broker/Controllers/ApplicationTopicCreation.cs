using Moldau.Broker.Insight;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Creates the internal topics of Kafka Streams applications, which their members ask for with each heartbeat until the topics exist. A topic is
/// created by one request at a time, and after a failure not again for a while. Thread-safe.
/// </summary>
internal sealed class ApplicationTopicCreation(IControllerChannel controller, TimeProvider time, TimeSpan timeout)
{
    /// <summary>Maximum number of topics that are being created, or have failed recently. Clients choose the names.</summary>
    private const int Attempts = 10_000;

    private readonly Lock gate = new();

    /// <summary>The topics that are being created, with null, and those that have failed recently, with the reason.</summary>
    private readonly Dictionary<string, string?> attempts = new(StringComparer.Ordinal);

    /// <summary>The failed topics with the time until which they are not tried again. Ordered, so that no request has to search all attempts.</summary>
    private readonly PriorityQueue<string, TimeSpan> failed = new();
    private readonly long start = time.GetTimestamp();

    /// <summary>Gets the events, which name the client that a topic was created for; null: none.</summary>
    public EventLog? Events { get; init; }

    /// <summary>Starts to create topics, except those whose last attempt goes on or has just failed.</summary>
    /// <param name="topics">The topics, which must not change afterwards.</param>
    /// <param name="access">The client, whose permissions and quota the controller checks.</param>
    /// <param name="pause">How long to wait after a failure.</param>
    public void Begin(IReadOnlyList<CreateTopicsRequest.CreatableTopic> topics, Access access, TimeSpan pause)
    {
        var request = new CreateTopicsRequest { TimeoutMs = (int)timeout.TotalMilliseconds };
        lock (gate)
        {
            ForgetFailures();
            foreach (CreateTopicsRequest.CreatableTopic topic in topics)
            {
                if (attempts.Count < Attempts && attempts.TryAdd(topic.Name, null))
                    request.Topics.Add(topic);
            }
        }

        if (request.Topics.Count > 0)
            _ = CreateAsync(request, access, pause);
    }

    /// <summary>Returns why topics could not be created recently, by topic.</summary>
    public IReadOnlyList<(string Topic, string Reason)> FailuresOf(IEnumerable<string> topics)
    {
        lock (gate)
        {
            ForgetFailures();
            return [.. topics.Select(topic => (topic, attempts.GetValueOrDefault(topic))).Where(static entry => entry.Item2 is not null)!];
        }
    }

    private async Task CreateAsync(CreateTopicsRequest request, Access access, TimeSpan pause)
    {
        var failures = new Dictionary<string, string>(StringComparer.Ordinal);
        string rest = "the controller has not answered";
        try
        {
            CreateTopicsResponse? response = await controller.SendForAsync(access, request);
            if (response is null)
                return;
            rest = "";
            foreach (CreateTopicsResponse.CreatableTopicResult result in response.Topics)
            {
                var error = (ErrorCode)result.ErrorCode;
                if (error == ErrorCode.None)
                    Events?.Add(
                        EventCatalog.TopicCreated.Of(result.Name).By(access, access.ClientId).With(EventField.Change, "for its topology")
                    );
                else if (error != ErrorCode.TopicAlreadyExists)
                    failures[result.Name] = result.ErrorMessage ?? error.KafkaName();
            }
        }
        finally
        {
            End(request.Topics.Select(static topic => topic.Name), topic => failures.GetValueOrDefault(topic, rest), pause);
        }
    }

    private void End(IEnumerable<string> topics, Func<string, string> failureOf, TimeSpan pause)
    {
        lock (gate)
        {
            foreach (string topic in topics)
            {
                if (failureOf(topic) is { Length: > 0 } failure)
                {
                    attempts[topic] = failure;
                    failed.Enqueue(topic, time.GetElapsedTime(start) + pause);
                }
                else
                    attempts.Remove(topic);
            }
        }
    }

    /// <summary>Forgets the failures whose pause is over, so that the topics are tried again. Called under the lock.</summary>
    private void ForgetFailures()
    {
        TimeSpan now = time.GetElapsedTime(start);
        while (failed.TryPeek(out _, out TimeSpan end) && end <= now)
            attempts.Remove(failed.Dequeue());
    }
}
