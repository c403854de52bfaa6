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
    public abstract void Answer(TResponse message, IEnumerable<(SharePartitionKey Key, ShareStateAnswer Answer)> answers);

    public async Task<Dictionary<SharePartitionKey, ShareStateAnswer>> SendAsync(
        BrokerChannel brokers,
        Route coordinator,
        IReadOnlyList<ShareStateRequest> requests
    )
    {
        string groupId = requests[0].Key.GroupId;
        TResponse response = await brokers.SendAsync(coordinator, Write(groupId, requests.GroupBy(static request => request.Key.TopicId)));
        var answers = new Dictionary<SharePartitionKey, ShareStateAnswer>();
        foreach ((Uuid topicId, int partition, ShareStateAnswer answer) in Read(response))
            answers[new SharePartitionKey(groupId, topicId, partition)] = answer;
        return answers;
    }

    /// <summary>Returns the message with requests for share partitions of one group.</summary>
    protected abstract TRequest Write(string groupId, IEnumerable<IGrouping<Uuid, ShareStateRequest>> topics);

    /// <summary>Returns the answers of a response.</summary>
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
