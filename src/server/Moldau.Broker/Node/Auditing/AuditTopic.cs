using System.Buffers;
using Moldau.Broker.Configuration;
using Moldau.Broker.Controllers;
using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Client.Connections;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security;

namespace Moldau.Broker.Node.Auditing;

/// <summary>
/// Writes the audit log to a topic, one JSON object per record, as a client of the partition's leader. Creates the topic if it is missing.
/// While it cannot be written, the same records are sent again, so that they may be there twice.
/// </summary>
internal sealed class AuditTopic(string topic, NodeContext node) : IAuditTarget
{
    /// <summary>Pause between writes of the audit log to a topic.</summary>
    private static readonly TimeSpan AuditTopicInterval = TimeSpan.FromSeconds(1);

    // Later versions have topic ids instead of names.
    private const short HighestProduceVersion = 12;

    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(100),
        TransientTime = TimeSpan.FromSeconds(1),
        LongestRetry = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource closing = new();
    private readonly string listener = NodeSecurity.ListenerOfBrokers(node.Options.Values).ToUpperInvariant();
    private PeerConnection? leader;
    private string? reported;

    public bool IsWithin(ResourceType type, string name) => type == ResourceType.Topic && name == topic;

    public async Task<bool> TryWriteAsync(IReadOnlyList<AuditEntry> entries, int missing)
    {
        byte[] records = Encode(entries, missing);
        for (int failures = 0; ; failures++)
        {
            (ErrorCode error, string reason) = await TrySendAsync(records);
            if (error == ErrorCode.None)
            {
                reported = null;
                // A consumer of the topic whose requests are recorded would otherwise cause the next record at once.
                await node.Scheduler.PauseAsync(AuditTopicInterval, closing.Token);
                return true;
            }

            if (closing.IsCancellationRequested)
                return false;
            TimeSpan pause = Backoff.WithoutJitter(FirstRetry, LongestRetry, failures);
            // The first attempts may meet a new topic or a change of the leader.
            if (IsPermanent(error) || pause > TransientTime)
                Report(reason);
            if (IsPermanent(error) || !await node.Scheduler.PauseAsync(pause, closing.Token))
                return false;
        }
    }

    public void Close()
    {
        closing.Cancel();
        _ = leader?.CloseAsync();
    }

    private static bool IsPermanent(ErrorCode error) =>
        error is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp;

    private static byte[] Encode(IReadOnlyList<AuditEntry> entries, int missing)
    {
        using var batch = new RecordBatchBuilder(new RecordBatchOptions());
        var value = new ArrayBufferWriter<byte>();
        for (int i = 0; i < entries.Count; i++)
        {
            value.ResetWrittenCount();
            entries[i].Write(value, i == 0 ? missing : 0);
            batch.Append(entries[i].Time.ToUnixTimeMilliseconds(), NullableBytes.Null, value.WrittenMemory);
        }

        return batch.BuildArray();
    }

    // The same failure once, not for each attempt.
    private void Report(string reason)
    {
        if (reason == reported)
            return;
        reported = reason;
        node.Logger.AuditTopicFailed(topic, reason);
    }

    private async Task<(ErrorCode Error, string Reason)> TrySendAsync(byte[] records)
    {
        if (node.Metadata.Image.Topics.Find(topic) is null && await CreateAsync() is { } failure)
            return failure;
        if (node.Metadata.Image.Topics.Find(topic) is not { } known)
            return (ErrorCode.UnknownTopicOrPartition, "this node has not seen the new topic yet");
        // Each node writes to one partition, which keeps its records in order.
        int partition = node.Options.NodeId % known.Partitions.Count;
        if (known.Partition(partition) is not { } led || node.Metadata.Reach(led.Leader, listener) is not { } endpoint)
            return (ErrorCode.LeaderNotAvailable, $"partition {partition} has no leader with a listener {listener}");
        try
        {
            leader ??= new PeerConnection(node.PeerTransport, node.Scheduler, () => new ClientOptions
                {
                    BootstrapServers = [],
                    ClientId = $"{node.Options.NodeId}-audit",
                    Security = node.PeerSecurity.ToBrokers,
                });
            KafkaConnection connection = await leader.ToAsync(endpoint.Host, endpoint.Port, led.Leader);
            ProduceResponse response = await connection.SendAsync(
                Request(partition, records),
                version: connection.VersionOf(ApiKey.Produce, HighestProduceVersion),
                cancellation: closing.Token
            );
            if (response.Responses is not [{ PartitionResponses: [var result] }])
                return (ErrorCode.UnknownServerError, "the answer of the leader is malformed");
            var error = (ErrorCode)result.ErrorCode;
            return (
                error,
                error == ErrorCode.TopicAuthorizationFailed
                    ? $"the leader, node {led.Leader}, does not allow this node to write; name it in super.users there"
                    : error.KafkaName()
            );
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            return (ErrorCode.NetworkException, e.Message);
        }
    }

    private ProduceRequest Request(int partition, byte[] records)
    {
        var request = new ProduceRequest { Acks = -1, TimeoutMs = node.Options.Values.Get(ListenerKeys.RequestTimeoutMs) };
        ProduceRequest.TopicProduceData data = request.TopicData.Add();
        data.Name = topic;
        data.PartitionData.Add(new() { Index = partition, Records = new RecordBytes(records) });
        return request;
    }

    // Returns null if the topic exists.
    private async Task<(ErrorCode Error, string Reason)?> CreateAsync()
    {
        var request = new CreateTopicsRequest { TimeoutMs = node.Options.Values.Get(ListenerKeys.RequestTimeoutMs) };
        InternalTopic.OfService(topic, node.Options.Values, node.Metadata.Image.Cluster)!.WriteTo(request.Topics.Add());
        CreateTopicsResponse? response = await node.Controller.SendOwnAsync(request);
        if (response?.Topics is not [var result])
            return (ErrorCode.NotController, "there is no controller that could create it");
        var error = (ErrorCode)result.ErrorCode;
        if (error is not (ErrorCode.None or ErrorCode.TopicAlreadyExists))
            return (error, $"it cannot be created: {error.KafkaName()} {result.ErrorMessage}".TrimEnd());
        await node.Metadata.HoldsWithinAsync(image => image.Topics.Find(topic) is not null, Limits.CreatedTopicWait, node.Scheduler);
        return null;
    }
}
