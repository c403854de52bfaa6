using System.Diagnostics;
using Moldau.Processes;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Tiering.Records;

namespace Moldau.Tiering.Tests.Records;

/// <summary>Compares the records with those that Apache Kafka 4.3 has written.</summary>
public sealed class SegmentRecordsTests
{
    private const string Owner = "087472696d6d65644f95c6910ad64ddab43f0a2f6339d46300000000003c582eabf7d94498b83bccc514aaac5d00";
    private const string Started =
        $"010000{Owner}00000000000000f300000000000001d8000000010000019b812abb60000001a2b37954b2"
        + "030000000000000000000000f3000000000200000000000001c200000077a6000001000101";
    private const string Finished = $"010100{Owner}00000001000001a2b379551b07010003c6c4020100";

    private static readonly RemoteSegment Segment = new()
    {
        Partition = new RemotePartition(Uuid.Parse("T5XGkQrWTdq0PwovYznUYw"), "trimmed", 0),
        Id = Uuid.Parse("PFguq_fZRJi4O8zFFKqsXQ"),
        StartOffset = 243,
        EndOffset = 472,
        BrokerId = 1,
        MaxTimestampMs = 1767398620000,
        EventTimeMs = 1798307402930,
        Epochs = [new(0, 243), new(2, 450)],
        SizeBytes = 30630,
        IsTransactionIndexEmpty = true,
    };

    private static readonly RemoteSegment Copied = Segment with
    {
        State = RemoteSegmentState.CopyFinished,
        EventTimeMs = 1798307403035,
        CustomMetadata = Convert.FromHexString("010003c6c402"),
    };

    [Fact]
    public void Segments_at_which_Kafka_would_stop_reading_are_not_encoded()
    {
        RemoteSegment[] invalid =
        [
            Segment with
            {
                StartOffset = -1,
            },
            Segment with
            {
                EndOffset = 242,
            },
            Segment with
            {
                Epochs = [],
            },
            Segment with
            {
                Epochs = [new(1, 243), new(1, 300)],
            },
            Segment with
            {
                State = (RemoteSegmentState)4,
            },
        ];
        Assert.All(invalid, static segment => Assert.Throws<ArgumentException>(() => SegmentRecords.Encode(segment)));
    }

    [Fact]
    public void Records_have_the_bytes_of_Kafka()
    {
        Assert.Equal(Started, Convert.ToHexStringLower(SegmentRecords.Encode(Segment)));
        Assert.Equal(Finished, Convert.ToHexStringLower(SegmentRecords.Encode(Copied)));
    }

    [Fact]
    public void Records_of_Kafka_give_their_segment()
    {
        var replay = new RemoteLogReplay();
        Assert.Null(replay.Replay(Convert.FromHexString(Started)));
        Assert.Null(replay.Replay(Convert.FromHexString(Finished)));
        replay.Publish();
        RemoteSegment read = Assert.Single(replay.Logs[Segment.Partition].Segments);
        Assert.Equal<SegmentEpoch>(Copied.Epochs, read.Epochs);
        Assert.Equal(Copied.CustomMetadata, read.CustomMetadata);
        Assert.Equal(Copied, read with { Epochs = Copied.Epochs, CustomMetadata = Copied.CustomMetadata });
    }

    [Fact]
    [Trait("category", "long")]
    public void A_whole_topic_of_Kafka_is_read_as_its_dump_says_and_written_with_the_same_bytes()
    {
        string archive = Fact("plain-and-compressed.tar.gz");
        List<string> lines = [];
        foreach (byte[] log in LogsOfTopic(archive))
        {
            var replay = new RemoteLogReplay();
            foreach (byte[] value in Values(log))
            {
                RemoteSegment segment = Apply(replay, value);
                Assert.Equal(value, SegmentRecords.Encode(segment));
                lines.Add(Dump(segment));
            }
        }

        Assert.Equal(File.ReadAllLines(Fact("plain-and-compressed.metadata.txt")).Order(), lines.Order());
    }

    private static string Fact(string name) => PeerLocator.Recorded($"tier/{name}");

    // The archive has sparse files, which TarReader refuses.
    private static byte[][] LogsOfTopic(string archive)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        try
        {
            using var tar = Process.Start("tar", ["-xzf", archive, "-C", folder.FullName]);
            tar.WaitForExit();
            Assert.Equal(0, tar.ExitCode);
            return
            [
                .. folder
                    .EnumerateDirectories("__remote_log_metadata-*", SearchOption.AllDirectories)
                    .Select(static partition => File.ReadAllBytes(partition.GetFiles("*.log").Single().FullName)),
            ];
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static List<byte[]> Values(byte[] log)
    {
        List<byte[]> values = [];
        var walk = new RecordBatchEnumerator(log);
        while (walk.MoveNext())
        {
            foreach (var record in RecordReader.Open(walk.CurrentBytes.ToArray()))
                values.Add(record.Value.ToArray()!);
        }

        return values;
    }

    // Returns the segment after the record.
    private static RemoteSegment Apply(RemoteLogReplay replay, byte[] value)
    {
        IMessage record = RecordFraming.ReadRemoteLog(value, out _);
        var change = record as RemoteLogSegmentMetadataUpdateRecord;
        Uuid id = change?.RemoteLogSegmentId.Id ?? ((RemoteLogSegmentMetadataRecord)record).RemoteLogSegmentId.Id;
        RemoteSegment? before = Find();
        Assert.True(replay.Replay(value) is null or { Kind: OddRecordKind.Repeated });
        replay.Publish();
        return Find() ?? before! with { State = RemoteSegmentState.DeleteFinished, EventTimeMs = change!.EventTimestampMs };

        RemoteSegment? Find() => replay.Logs.Values.Select(log => log.Find(id)).SingleOrDefault(static found => found is not null);
    }

    private static string Dump(RemoteSegment segment)
    {
        string id =
                $"remoteLogSegmentId=RemoteLogSegmentId{{topicIdPartition={segment.Partition.TopicId}:{segment.Partition}, id={segment.Id}}}",
            custom = segment.CustomMetadata is { } bytes ? $"Optional[CustomMetadata{{{bytes.Length} bytes}}]" : "Optional.empty",
            state = $"{segment.State}".Replace("Started", "_SEGMENT_STARTED").Replace("Finished", "_SEGMENT_FINISHED").ToUpperInvariant(),
            epochs = string.Join(", ", segment.Epochs.Select(static each => $"{each.Epoch}={each.StartOffset}"));
        return segment.State == RemoteSegmentState.CopyStarted
            ? $"RemoteLogSegmentMetadata{{{id}, startOffset={segment.StartOffset}, endOffset={segment.EndOffset}, brokerId={segment.BrokerId}, "
                + $"maxTimestampMs={segment.MaxTimestampMs}, eventTimestampMs={segment.EventTimeMs}, segmentLeaderEpochs={{{epochs}}}, "
                + $"segmentSizeInBytes={segment.SizeBytes}, customMetadata={custom}, state={state}, "
                + $"txnIdxEmpty={(segment.IsTransactionIndexEmpty ? "true" : "false")}}}"
            : $"RemoteLogSegmentMetadataUpdate{{{id}, customMetadata={custom}, state={state}, eventTimestampMs={segment.EventTimeMs}, "
                + $"brokerId={segment.BrokerId}}}";
    }
}
