using System.Globalization;
using System.Text;
using Moldau.Mirroring.Service.Sources;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;

namespace Moldau.Mirroring.Tests;

/// <summary>
/// Compares logs that are written as text, with a batch for each offset: <c>KEY=VALUE</c>, <c>KEY=</c> for a tombstone, <c>-</c> for
/// none, <c>commit</c> or <c>abort</c>. <c>@TIME</c> and <c>#HEADER</c> may follow, and <c>!</c> marks a record of a transaction.
/// </summary>
public sealed class RecordComparisonTests
{
    private const long NowMs = 10_000;

    private static readonly Explanations Deleting = new() { NowMs = NowMs },
        Compacting = Deleting with { IsSourceCompacted = true, TombstoneMs = 1000 };

    [Theory]
    [InlineData("a=1 b=2 c=!3 commit", "a=1 b=2 c=!3 commit", "")]
    [InlineData("a=1 b=2 c=3", "a=1 b=x c=x", "1-3 the values differ")]
    [InlineData("a=1 b=2 c=3", "x=1 b=2 x=3", "0-1 the keys differ, 2-3 the keys differ")]
    [InlineData("a=1", "a=", "0-1 the values differ")]
    [InlineData("a=1@5", "a=1@6", "0-1 the timestamps differ")]
    [InlineData("a=1#h b=1#h", "a=1#i b=1", "0-2 the headers differ")]
    [InlineData("a=1 a=2 a=3", "a=1 - a=3", "1-2 the copy lacks records that the source has")]
    [InlineData("a=1 - a=3", "a=1 a=2 a=3", "1-2 the source lacks records of the copy")]
    [InlineData("a=!1 commit", "a=1 commit", "0-1 the records are in a transaction on one side only")]
    [InlineData("a=!1 commit", "a=!1 b=1", "1-2 one side has a record, and the other the marker of a transaction")]
    [InlineData(
        "a=!1 abort",
        "a=!1 commit",
        "0-1 the records are aborted at the source, and committed here, 1-2 one side commits a transaction that the other aborts"
    )]
    public void Without_compaction_every_difference_is_reported(string source, string copy, string differences)
    {
        Assert.Equal(differences, Describe(Compare(source, copy, Deleting)));
        Assert.Equal(differences, Describe(Compare(source, copy, Deleting, CompressionType.Zstd)));
    }

    [Theory]
    [InlineData("a=1 b=1 a=2", "- b=1 a=2", "")]
    [InlineData("- b=1 - a=3", "a=1 b=1 a=2 a=3", "")]
    [InlineData("a=1 a= b=1", "- - b=1", "")]
    [InlineData("- - b=1", "a=1 a= b=1", "")]
    [InlineData("a=!1 abort b=1", "- - b=1", "")]
    [InlineData("- - b=1", "a=!1 abort b=1", "")]
    [InlineData("a=1 b=1", "- b=1", "0-1 the copy lacks the latest record of a key")]
    [InlineData("a=1 a=!2 abort", "- a=!2 abort", "0-1 the copy lacks the latest record of a key")]
    [InlineData("- a= b=1", "a=1 - b=1", "1-2 the copy lacks the latest record of a key")]
    [InlineData("a=1 a=@9500 b=1", "a=1 - b=1", "1-2 the copy lacks the latest record of a key")]
    [InlineData("- - b=1", "a=1 - b=1", "0-1 the copy has a key that the source has deleted, or never had")]
    [InlineData("- - b=!1 commit", "a=!1 - b=!1 commit", "0-1 the copy has a key that the source has deleted, or never had")]
    [InlineData("a=!1 abort b=!1 commit", "a=!1 - b=!1 commit", "0-1 the records are aborted at the source, and committed here")]
    public void Compaction_explains_only_what_a_cleaner_can_have_removed(string source, string copy, string differences) =>
        Assert.Equal(differences, Describe(Compare(source, copy, Compacting)));

    [Theory]
    [InlineData("a=1 b=1 a=2", "- b=1", "0-1 the copy lacks the latest record of a key")]
    [InlineData("a=1 b=1 a=2", "- b=1 a=2", "")]
    [InlineData("- b=1 a=2", "a=1 b=1", "")]
    public void A_record_that_was_not_copied_explains_only_the_compaction_of_the_source(string source, string copy, string differences)
    {
        var records = new RecordComparison(Compacting, new OpenKeys([]));
        records.Compare(Cursor(source), Cursor(copy), 0, 2, isCopied: true);
        records.Compare(Cursor(source), Cursor(copy), 2, 3, isCopied: false);
        records.CloseKeys();
        Assert.Equal(differences, Describe(records.ToResult(2, 2)));
    }

    [Fact]
    public void Retention_explains_only_expired_records()
    {
        Comparison result = Compare("a=1@1 a=2@9 a=3@9", "- - a=3@9", Deleting with { CopyStart = 2, ExpiredMs = 5 });
        Assert.Equal((1, 1, 1), (result.Equal, result.Explained, Assert.Single(result.Differences).From));
    }

    [Theory]
    [InlineData(7, 1)]
    [InlineData(8, 0)]
    public void Only_a_listed_abort_explains_another_outcome(long listed, int explained)
    {
        Comparison result = Compare("a=!1 commit", "a=!1 abort", Deleting with { Aborts = [new(listed, 0, 0, 0)] }, end: 1);
        Assert.Equal((explained, 1 - explained), (result.Explained, result.Differences.Count));
    }

    [Fact]
    public void Equal_compressed_batches_are_not_decoded()
    {
        var records = new RecordComparison(Deleting, new OpenKeys([]));
        records.Compare(Cursor("a=1 b=2", CompressionType.Lz4), Cursor("a=1 b=2", CompressionType.Lz4), 0, 2, isCopied: true);
        Assert.Equal((2, 0), (records.ToResult(2, 2).Equal, records.DecodedBytes));
    }

    [Fact]
    public void Keys_beyond_the_limit_are_left_for_a_later_round()
    {
        var open = new OpenKeys([]);
        while (!open.IsFull)
            open.Add(BitConverter.GetBytes(open.Count), 0, isOfSource: true);
        var records = new RecordComparison(Compacting, open);
        records.Compare(Cursor("a=1 b=1"), Cursor("- b=1"), 0, 2, isCopied: true);
        Assert.Equal((0, 0), (new OpenKeys(open.ToBytes()).ResumeAt, records.ToResult(2, 2).Explained));
    }

    private static string Describe(Comparison result) =>
        string.Join(", ", result.Differences.Select(static each => $"{each.From}-{each.To} {each.Reason}"));

    // One offset at a time, with the open keys passed on as between two parts.
    private static Comparison Compare(string source, string copy, Explanations facts, CompressionType codec = default, int? end = null)
    {
        int to = end ?? source.Split(' ').Length;
        var open = new OpenKeys([]);
        var records = new RecordComparison(facts, open);
        for (int offset = 0; offset < to; offset++)
        {
            using LogCursor there = Cursor(source),
                here = Cursor(copy, codec);
            Assert.Equal(offset + 1, records.Compare(there, here, offset, offset + 1, isCopied: true));
        }

        Assert.Equal(new OpenKeys(open.ToBytes()).ToBytes(), open.ToBytes());
        records.CloseKeys();
        return records.ToResult(to, to);
    }

    private static LogCursor Cursor(string log, CompressionType codec = default)
    {
        List<byte> bytes = [];
        List<(long, long)> aborted = [];
        long? first = null;
        foreach ((int offset, string text) in log.Split(' ').Index().Where(static each => each.Item != "-"))
        {
            if (text is "commit" or "abort")
            {
                bytes.AddRange(ControlBatch.EndTxnMarker(new ProducerId(7), 0, text == "commit", 0, 1, (Offset)offset, LeaderEpoch.None));
                if (text == "abort" && first is not null)
                    aborted.Add((7, first.Value));
                first = null;
                continue;
            }

            bool isTransactional = text.Contains('!', StringComparison.Ordinal);
            first ??= isTransactional ? offset : null;
            var options = new RecordBatchOptions { BaseOffset = (Offset)offset, Compression = codec };
            using var batch = new RecordBatchBuilder(
                isTransactional
                    ? options with
                    {
                        IsTransactional = true,
                        ProducerId = new(7),
                        ProducerEpoch = 0,
                        BaseSequence = 0,
                    }
                    : options
            );
            string[] parts = text.Replace("!", "", StringComparison.Ordinal).Split('=', '@', '#');
            batch.Append(
                text.Contains('@', StringComparison.Ordinal) ? long.Parse(parts[2], CultureInfo.InvariantCulture) : 1,
                Encoding.UTF8.GetBytes(parts[0]),
                parts[1].Length == 0 ? null : Encoding.UTF8.GetBytes(parts[1]),
                text.Contains('#', StringComparison.Ordinal) ? [RecordHeader.FromText("name", parts[2])] : []
            );
            bytes.AddRange(batch.BuildArray());
        }

        return new LogCursor(bytes.ToArray(), aborted);
    }
}
