using Moldau.Broker.Quorum.Messages;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>
/// Tests the messages between replicas: the fields that Kafka's <c>RaftUtil</c> sets, and their content after the transfer.
/// </summary>
public sealed class QuorumMessageTests
{
    private const string Cluster = "MkU3OEVBNTcwNTJENDM2Qg",
        Listener = "CONTROLLER";

    private static readonly ReplicaKey One = new(1, new Uuid(7, 1)),
        Two = new(2, new Uuid(7, 2));
    private static readonly VoterEndpoint Endpoint = new(Listener, "c1", 9093);

    private static T Transfer<T>(T message, short version)
        where T : IMessage, new()
    {
        using var writer = new WireWriter();
        message.Write(writer, version);
        var reader = new WireReader(writer.ToArray());
        var received = new T();
        received.Read(ref reader, version);
        return received;
    }

    [Fact]
    public void A_request_for_another_topic_or_partition_has_no_content()
    {
        VoteRequest vote = VoteMessages.Write(new RaftVoteRequest(Two, One, 5, new OffsetAndEpoch(10, 4), false), Cluster);
        vote.Topics[0].TopicName = "t";
        Assert.Null(VoteMessages.Read(vote));
        FetchRequest fetch = FetchMessages.Write(new RaftFetchRequest(Two, 5, 10, 4, 500, 8), Cluster);
        fetch.Topics[0].Partitions[0].Partition = 1;
        Assert.Null(FetchMessages.Read(fetch));
        Assert.Null(BeginEpochMessages.Read(new BeginQuorumEpochRequest()));
        Assert.Null(EndEpochMessages.Read(new EndQuorumEpochRequest()));
        Assert.Null(FetchSnapshotMessages.Read(new FetchSnapshotRequest()));
    }

    [Fact]
    public void A_response_that_refuses_the_whole_request_has_no_content()
    {
        Assert.Null(VoteMessages.Read(new VoteResponse { ErrorCode = (short)ErrorCode.InconsistentClusterId }, Listener));
        Assert.Null(FetchMessages.Read(new FetchResponse { ErrorCode = (short)ErrorCode.InvalidRequest }, Listener));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_vote_names_candidate_voter_and_log_end(bool preVote)
    {
        var vote = new RaftVoteRequest(Two, One, 5, new OffsetAndEpoch(10, 4), preVote);
        VoteRequest sent = Transfer(VoteMessages.Write(vote, Cluster), 2);
        VoteRequest.PartitionData partition = sent.Topics[0].Partitions[0];
        Assert.Equal((Cluster, 2, "__cluster_metadata"), (sent.ClusterId, sent.VoterId, sent.Topics[0].TopicName));
        Assert.Equal(
            (0, 5, 1, 4, 10L, preVote),
            (
                partition.PartitionIndex,
                partition.ReplicaEpoch,
                partition.ReplicaId,
                partition.LastOffsetEpoch,
                partition.LastOffset,
                partition.PreVote
            )
        );
        Assert.Equal((One.DirectoryId, Two.DirectoryId), (partition.ReplicaDirectoryId, partition.VoterDirectoryId));
        Assert.Equal(vote, VoteMessages.Read(sent));
    }

    [Fact]
    public void A_vote_of_version_0_has_no_directories_and_addresses_no_voter()
    {
        VoteRequest sent = Transfer(VoteMessages.Write(new RaftVoteRequest(Two, One, 5, new OffsetAndEpoch(10, 4), false), Cluster), 0);
        Assert.Equal(new RaftVoteRequest(null, new ReplicaKey(1, Uuid.Zero), 5, new OffsetAndEpoch(10, 4), false), VoteMessages.Read(sent));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_response_names_the_endpoint_of_the_leader_from_version_1_on(short version)
    {
        var response = new VoteResponse();
        VoteMessages.Write(
            new RaftVoteResponse(ErrorCode.FencedLeaderEpoch, 1, 6, false) { LeaderEndpoints = [Endpoint] },
            response,
            version,
            Listener
        );
        RaftVoteResponse received = VoteMessages.Read(Transfer(response, version), Listener)!;
        Assert.Equal((ErrorCode.FencedLeaderEpoch, 1, 6, false), (received.Error, received.LeaderId, received.Epoch, received.Granted));
        VoterEndpoint[] expected = version == 0 ? [] : [Endpoint];
        Assert.Equal(expected, received.LeaderEndpoints);
    }

    [Fact]
    public void A_new_leader_sends_its_endpoints()
    {
        BeginQuorumEpochRequest sent = Transfer(BeginEpochMessages.Write(new RaftBeginEpochRequest(Two, 1, 5, [Endpoint]), Cluster), 1);
        Assert.Equal((Cluster, 2, Two.DirectoryId), (sent.ClusterId, sent.VoterId, sent.Topics[0].Partitions[0].VoterDirectoryId));
        RaftBeginEpochRequest received = BeginEpochMessages.Read(sent)!;
        Assert.Equal((Two, 1, 5), (received.Voter!.Value, received.LeaderId, received.Epoch));
        Assert.Equal([Endpoint], received.LeaderEndpoints);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_resigning_leader_sends_its_preferred_successors_in_each_version(short version)
    {
        EndQuorumEpochRequest sent = Transfer(
            EndEpochMessages.Write(new RaftEndEpochRequest(1, 5, [Two, One], [Endpoint]), Cluster),
            version
        );
        Assert.Empty(sent.LeaderEndpoints);
        RaftEndEpochRequest received = EndEpochMessages.Read(sent)!;
        Assert.Equal((1, 5), (received.LeaderId, received.Epoch));
        ReplicaKey[] expected = version == 0 ? [new(2, Uuid.Zero), new(1, Uuid.Zero)] : [Two, One];
        Assert.Equal(expected, received.PreferredCandidates);
    }

    [Fact]
    public void A_fetch_names_the_replica_its_log_end_and_its_high_watermark()
    {
        var fetch = new RaftFetchRequest(Two, 5, 10, 4, 500, 8);
        FetchRequest sent = Transfer(FetchMessages.Write(fetch, Cluster), 18);
        FetchRequest.FetchPartition partition = sent.Topics[0].Partitions[0];
        Assert.Equal(
            (Cluster, 2, 500, 0, 8 * 1024 * 1024),
            (sent.ClusterId, sent.ReplicaState.ReplicaId, sent.MaxWaitMs, sent.MinBytes, sent.MaxBytes)
        );
        Assert.Equal((0, -1), (sent.SessionId, sent.SessionEpoch));
        Assert.Equal(Uuid.ClusterMetadata, sent.Topics[0].TopicId);
        Assert.Equal(
            (0, 5, 10L, 4, -1L, 0),
            (
                partition.Partition,
                partition.CurrentLeaderEpoch,
                partition.FetchOffset,
                partition.LastFetchedEpoch,
                partition.LogStartOffset,
                partition.PartitionMaxBytes
            )
        );
        Assert.Equal(fetch, FetchMessages.Read(sent));
        Assert.Equal(1000, FetchMessages.Read(Transfer(FetchMessages.Write(fetch with { MaxBytes = 1000 }, Cluster), 18))!.MaxBytes);
        // Before version 18 the leader does not learn the high watermark.
        Assert.Equal(fetch with { HighWatermark = long.MaxValue }, FetchMessages.Read(Transfer(FetchMessages.Write(fetch, Cluster), 17)));
    }

    [Fact]
    public void A_fetch_response_contains_the_divergence_or_the_snapshot()
    {
        Assert.Equal(new FetchCheck(new OffsetAndEpoch(7, 3), null), Received(new FetchCheck(new OffsetAndEpoch(7, 3), null)).Check);
        Assert.Equal(new FetchCheck(null, new OffsetAndEpoch(9, 4)), Received(new FetchCheck(null, new OffsetAndEpoch(9, 4))).Check);
        RaftFetchResponse valid = Received(FetchCheck.Valid);
        Assert.True(valid.Check.IsValid);
        Assert.Equal((1, 5, 8L, 2L), (valid.LeaderId, valid.Epoch, valid.HighWatermark, valid.LogStartOffset));
        Assert.Equal([Endpoint], valid.LeaderEndpoints);
        Assert.Empty(valid.Records!.Batches);

        static RaftFetchResponse Received(FetchCheck check)
        {
            var response = new FetchResponse();
            FetchMessages.Write(
                new RaftFetchResponse(ErrorCode.None, 1, 5, 8, 2, check, null) { LeaderEndpoints = [Endpoint] },
                response,
                18,
                Listener
            );
            return FetchMessages.Read(Transfer(response, 18), Listener)!;
        }
    }

    [Fact]
    public void Fetched_batches_are_outlined_and_verified()
    {
        byte[] batch = ControlRecordBatch();
        RaftFetchResponse received = Received(batch)!;
        BatchOutline outline = Assert.Single(received.Records!.Batches);
        Assert.Equal((10L, 10L, 5, (short?)1), (outline.BaseOffset, outline.LastOffset, outline.Epoch, outline.KRaftVersion));
        batch[^1] ^= 1;
        Assert.Throws<Moldau.Protocol.Batches.RecordFormatException>(() => Received(batch));

        static byte[] ControlRecordBatch() => Moldau.Broker.Quorum.ControlRecordCodec.Encode(10, 5, 0, [new KRaftVersionChange(1)]);

        static RaftFetchResponse? Received(byte[] bytes)
        {
            var response = new FetchResponse();
            FetchMessages.Write(
                new RaftFetchResponse(ErrorCode.None, 1, 5, 8, 0, FetchCheck.Valid, new FetchedRecords(bytes, [])),
                response,
                18,
                Listener
            );
            return FetchMessages.Read(Transfer(response, 18), Listener);
        }
    }

    [Fact]
    public void A_part_of_a_snapshot_is_identified_by_its_position()
    {
        var fetch = new RaftFetchSnapshotRequest(Two, 5, new OffsetAndEpoch(9, 4), 100, 1000);
        FetchSnapshotRequest sent = Transfer(FetchSnapshotMessages.Write(fetch, Cluster), 1);
        Assert.Equal((Cluster, 2, 1000, "__cluster_metadata"), (sent.ClusterId, sent.ReplicaId, sent.MaxBytes, sent.Topics[0].Name));
        Assert.Equal(fetch, FetchSnapshotMessages.Read(sent));

        var response = new FetchSnapshotResponse();
        FetchSnapshotMessages.Write(
            new RaftFetchSnapshotResponse(ErrorCode.None, 1, 5, fetch.SnapshotId, 103, 100, new byte[] { 1, 2, 3 }),
            response,
            1,
            Listener
        );
        RaftFetchSnapshotResponse received = FetchSnapshotMessages.Read(Transfer(response, 1), Listener)!;
        Assert.Equal((fetch.SnapshotId, 103L, 100L), (received.SnapshotId, received.Size, received.Position));
        Assert.Equal([1, 2, 3], received.Bytes.ToArray());
    }
}
