using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Clusters;

/// <summary>Requests the metadata of topics.</summary>
internal sealed class MetadataRequester(Cluster cluster)
{
    private readonly AnyBroker brokers = new(cluster);

    /// <summary>Returns the responses for existing topics and for topics that the broker may create.</summary>
    /// <exception cref="KafkaException">No broker responds.</exception>
    public async Task<List<MetadataResponse>> RequestAsync(List<string> existing, List<string> toCreate)
    {
        List<MetadataResponse> responses = [];
        // AllowAutoTopicCreation applies to a whole request. In one request with a new topic, a topic that was deleted would be created
        // again.
        if (existing.Count > 0 || toCreate.Count == 0)
            responses.Add(await RequestAsync(existing, mayCreate: false));
        if (toCreate.Count > 0)
            responses.Add(await RequestAsync(toCreate, mayCreate: true));
        return responses;
    }

    private async Task<MetadataResponse> RequestAsync(List<string> topics, bool mayCreate)
    {
        // In version 0 an empty list means all topics, and before version 4 the broker always creates topics. All brokers since 0.11
        // support version 4.
        var request = new MetadataRequest
        {
            Topics = new MessageArray<MetadataRequest.MetadataRequestTopic>(),
            AllowAutoTopicCreation = mayCreate,
        };
        foreach (string topic in topics)
            request.Topics.Add().Name = topic;
        MetadataResponse response = await brokers.AskAsync(connection => connection.SendAsync(request), CancellationToken.None);
        return response.ErrorCode == 0 ? response : throw KafkaException.Of((ErrorCode)response.ErrorCode, "metadata");
    }
}
