using Moldau.Broker.Peers;
using Moldau.Coordinators.Sharing;
using Moldau.Coordinators.Sharing.State;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Coordination.Sharing.Exchanges;

/// <summary>Translates requests about share partitions into messages of one API and back, for both sides of the connection.</summary>
/// <param name="key">The API.</param>
/// <param name="maxVersion">The highest version that is served.</param>
internal abstract class StateExchange<TRequest, TResponse>(ApiKey key, short maxVersion) : IStateExchange
    where TRequest : class, IRequest<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    public ApiKey Key { get; } = key;

    public short MaxVersion { get; } = maxVersion;

    /// <summary>Returns what a message asks.</summary>
    public abstract IEnumerable<ShareStateRequest> Read(TRequest message);

    /// <summary>Writes the answers to requests, in their order, into a response.</summary>
    public void Answer(TResponse message, IEnumerable<(SharePartitionKey Key, ShareStateAnswer Answer)> answers)
    {
        foreach (var topic in answers.GroupBy(static each => each.Key.TopicId, static each => (each.Key.Partition, each.Answer)))
            AddTopic(message, topic);
    }

    public async Task<Dictionary<SharePartitionKey, ShareStateAnswer>> SendAsync(
        BrokerChannel brokers,
        Route coordinator,
        IReadOnlyList<ShareStateRequest> requests
    )
    {
        string groupId = requests[0].Key.GroupId;
        TRequest message = RequestOf(groupId);
        foreach (IGrouping<Uuid, ShareStateRequest> topic in requests.GroupBy(static request => request.Key.TopicId))
            AddTopic(message, topic);
        TResponse response = await brokers.SendAsync(coordinator, message);
        var answers = new Dictionary<SharePartitionKey, ShareStateAnswer>();
        foreach ((Uuid topicId, int partition, ShareStateAnswer answer) in Read(response))
            answers[new SharePartitionKey(groupId, topicId, partition)] = answer;
        return answers;
    }

    /// <summary>Returns a request without topics.</summary>
    protected abstract TRequest RequestOf(string groupId);

    protected abstract void AddTopic(TRequest message, IGrouping<Uuid, ShareStateRequest> topic);

    protected abstract void AddTopic(TResponse message, IGrouping<Uuid, (int Partition, ShareStateAnswer Answer)> topic);

    protected abstract IEnumerable<(Uuid TopicId, int Partition, ShareStateAnswer Answer)> Read(TResponse message);
}

/// <summary>Sends requests of one kind.</summary>
internal interface IStateExchange
{
    /// <summary>Sends requests for different share partitions of one group, and returns the answers that the coordinator has given.</summary>
    /// <exception cref="Client.KafkaException">The coordinator is not available, or the connection was lost.</exception>
    Task<Dictionary<SharePartitionKey, ShareStateAnswer>> SendAsync(
        BrokerChannel brokers,
        Route coordinator,
        IReadOnlyList<ShareStateRequest> requests
    );
}
