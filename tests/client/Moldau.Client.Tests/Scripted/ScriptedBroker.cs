using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation;

namespace Moldau.Client.Tests.Scripted;

/// <summary>
/// Represents a broker of a <see cref="ScriptedCluster"/>, which receives requests, lets fetches wait for records and sends responses.
/// </summary>
internal sealed class ScriptedBroker
{
    private readonly ScriptedCluster cluster;

    public ScriptedBroker(int id, SimulatedHost host, ScriptedCluster cluster)
    {
        Id = id;
        Host = host;
        Address = host.Name;
        this.cluster = cluster;
        Start();
    }

    public int Id { get; }

    public SimulatedHost Host { get; }

    /// <summary>Gets or sets the host name under which metadata and coordinator look-ups name the broker.</summary>
    public string Address { get; set; }

    /// <summary>Gets the number of open connections.</summary>
    public int Connections { get; private set; }

    /// <summary>Gets or sets whether metadata names the broker.</summary>
    public bool IsAlive { get; set; } = true;

    /// <summary>
    /// Gets or sets the topics as a broker sees them that is cut off from the controllers; null if it sees those of the cluster.
    /// </summary>
    public Dictionary<string, ScriptedTopic>? OldTopics { get; set; }

    /// <summary>Gets or sets whether the broker withholds its responses, like a suspended process.</summary>
    public bool IsSilent { get; set; }

    /// <summary>Gets or sets whether the broker also answers a request with acks=0, as Azure Event Hubs does.</summary>
    public bool AnswersAllProduce { get; set; }

    /// <summary>Starts the process; the host's constructor has done it once.</summary>
    public void Start()
    {
        SimulatedProcess process = Host.Start();
        IListener listener = process.Transport.Listen(Host.Name, ScriptedCluster.Port);
        _ = process.Scheduler.Start("scripted broker", () => AcceptAsync(process, listener));
    }

    private async Task AcceptAsync(SimulatedProcess process, IListener listener)
    {
        while (await listener.AcceptAsync(CancellationToken.None) is { } connection)
            _ = process.Scheduler.Start("scripted answers", () => AnswerAsync(process, connection));
    }

    private async Task AnswerAsync(SimulatedProcess process, IConnection connection)
    {
        Connections++;
        int requests = 0;
        try
        {
            while (
                await ReceiveAsync(connection, 4) is { } size
                && await ReceiveAsync(connection, BinaryPrimitives.ReadInt32BigEndian(size)) is { } frame
            )
            {
                MessageFrame.TryPeek(frame, out ApiKey key, out short version, out int correlation);
                var reader = new WireReader(frame);
                MessageFrame.ReadRequestHeader(ref reader, new RequestHeader());
                IRequest request = MessageCatalog.CreateRequest(key)!;
                request.Read(ref reader, version);
                // After the handshake, the client asks for the id of the cluster. That is no part of any script.
                bool isIdCheck = ++requests == 2 && request is MetadataRequest { Topics.Count: 0 };
                IResponse response =
                    isIdCheck ? new MetadataResponse { ClusterId = cluster.Id }
                    : request is FetchRequest fetch ? await FetchAsync(process, fetch, version)
                    : cluster.Answer(Id, request, version);
                if (request is ShareFetchRequest share && response is ShareFetchResponse { ErrorCode: 0, Responses.Count: 0 })
                    await process.Scheduler.Delay(TimeSpan.FromMilliseconds(share.MaxWaitMs));
                if (!isIdCheck && cluster.Delay(request) is { Ticks: > 0 } delay)
                    await process.Scheduler.Delay(delay);
                while (IsSilent)
                    await process.Scheduler.Delay(TimeSpan.FromSeconds(1));
                if (request is ProduceRequest { Acks: 0 } && !AnswersAllProduce)
                    continue;
                using var writer = new WireWriter();
                MessageFrame.WriteResponse(writer, response, version, correlation);
                await connection.SendAsync([new WireSegment(writer.ToArray())], CancellationToken.None);
            }
        }
        catch (IOException)
        {
            // The client has closed it.
        }

        Connections--;
        await connection.DisposeAsync();
    }

    private async Task<IResponse> FetchAsync(SimulatedProcess process, FetchRequest request, short version)
    {
        cluster.Asked.Add((Id, request));
        if (cluster.Special(Id, request) is { } special)
            return special;
        long start = process.Scheduler.Time.GetTimestamp();
        while (true)
        {
            FetchResponse response = Read(request, version, out bool hasNews);
            if (hasNews || process.Scheduler.Time.GetElapsedTime(start).TotalMilliseconds >= request.MaxWaitMs)
                return response;
            await process.Scheduler.Delay(TimeSpan.FromMilliseconds(1));
        }
    }

    // Without sessions: each request names every partition.
    private FetchResponse Read(FetchRequest request, short version, out bool hasNews)
    {
        var response = new FetchResponse();
        hasNews = false;
        foreach (FetchRequest.FetchTopic asked in request.Topics)
        {
            Dictionary<string, ScriptedTopic> topics = OldTopics ?? cluster.Topics;
            ScriptedTopic? topic =
                version >= 13 ? topics.Values.FirstOrDefault(each => each.Id == asked.TopicId) : topics.GetValueOrDefault(asked.Topic);
            FetchResponse.FetchableTopicResponse entry = response.Responses.Add();
            entry.Topic = version >= 13 ? "" : asked.Topic;
            entry.TopicId = asked.TopicId;
            foreach (FetchRequest.FetchPartition partition in asked.Partitions)
            {
                FetchResponse.PartitionData data = entry.Partitions.Add();
                data.PartitionIndex = partition.Partition;
                data.Records = RecordBytes.Empty;
                if (topic is null)
                    data.ErrorCode = (short)ErrorCode.UnknownTopicId;
                else
                    Read(topic.Partitions[partition.Partition], partition, request.RackId, data);
                hasNews |= data.ErrorCode != 0 || data.Records.Length > 0 || data.PreferredReadReplica >= 0;
            }
        }

        return response;
    }

    private void Read(ScriptedPartition partition, FetchRequest.FetchPartition asked, string rack, FetchResponse.PartitionData data)
    {
        data.ErrorCode = (short)partition.FetchError;
        data.HighWatermark = partition.End;
        data.LastStableOffset = partition.End;
        data.LogStartOffset = 0;
        if (partition.FetchError != ErrorCode.None)
            return;
        if (asked.FetchOffset > partition.End)
            data.ErrorCode = (short)ErrorCode.OffsetOutOfRange;
        else if (partition.Leader == Id && partition.PreferredReplica >= 0 && (rack.Length > 0 || partition.IgnoresRack))
            data.PreferredReadReplica = partition.PreferredReplica;
        else
            data.Records = new RecordBytes(partition.Read(asked.FetchOffset, asked.PartitionMaxBytes));
    }

    private static async Task<byte[]?> ReceiveAsync(IConnection connection, int length)
    {
        byte[] bytes = new byte[length];
        for (int got = 0; got < length; )
        {
            int count = await connection.ReceiveAsync(bytes.AsMemory(got), CancellationToken.None);
            if (count == 0)
                return null;
            got += count;
        }

        return bytes;
    }
}
