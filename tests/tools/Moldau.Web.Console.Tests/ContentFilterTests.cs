using System.Text;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Web.Records;

namespace Moldau.Web.Tests;

public sealed class ContentFilterTests
{
    private const string WithSchema = "\0\0\0\0\u0001x";

    [Theory]
    [InlineData("missing", "", true)]
    [InlineData("", "missing", true)]
    [InlineData("other", "17", true)]
    [InlineData("", "", false)]
    [InlineData("", "17", false)]
    [InlineData("17", "", false)]
    [InlineData("REFUSED", "17", false)]
    [InlineData("origin", "", false)]
    [InlineData("shop", "", false)]
    public void A_batch_is_ruled_out_if_none_of_its_records_matches(string text, string key, bool isRuledOut)
    {
        var filter = new ContentFilter(text, key);
        Assert.Equal(isRuledOut, filter.RulesOut(BatchEndingWith("17", "refused")));
        Assert.Equal(isRuledOut, filter.RulesOut(BatchEndingWith("17", "refused", CompressionType.Lz4)));
    }

    [Theory]
    [InlineData("PLZEŇ", "z Prahy do Plzně: Plzeň", true)]
    [InlineData("plzeň", "PLZEŇ", true)]
    [InlineData("české", "ŽĎÁR, ČESKÉ", true)]
    [InlineData("РИМ", "в рим", true)]
    [InlineData("ΟΔΟΣ", "οδος", true)]
    [InlineData("5 €", "15 €", true)]
    [InlineData("PLZEŇ", "Plzen", false)]
    [InlineData("PLZEN", "Plzeň", false)]
    [InlineData("PLZEŇ", "Plze", false)]
    [InlineData("ň", "č", false)]
    public void Letters_outside_of_ASCII_match_in_both_cases(string text, string value, bool isFound) =>
        Assert.Equal(isFound, !new ContentFilter(text, "").RulesOut(BatchEndingWith("17", value)));

    [Fact]
    public void A_batch_is_not_ruled_out_if_decoding_could_make_a_record_match()
    {
        Assert.False(new ContentFilter("missing", "").RulesOut(BatchEndingWith("17", WithSchema)));
        Assert.False(new ContentFilter("missing", "").RulesOut(BatchEndingWith(WithSchema, "refused")));
        Assert.False(new ContentFilter("", "18").RulesOut(BatchEndingWith(WithSchema, "refused")));
        Assert.True(new ContentFilter("", "18").RulesOut(BatchEndingWith("17", WithSchema)));
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("Olomouc město")]
    public void Ruling_out_a_batch_copies_no_record(string text)
    {
        var filter = new ContentFilter(text, "");
        byte[] batch = BatchEndingWith("17", "refused");
        Assert.True(filter.RulesOut(batch));
        long before = GC.GetAllocatedBytesForCurrentThread();
        filter.RulesOut(batch);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, batch.Length / 10);
    }

    private static byte[] BatchEndingWith(string key, string value, CompressionType compression = CompressionType.None)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions { Compression = compression });
        for (int i = 0; i < 1000; i++)
            builder.Append(0, NullableBytes.Null, "other"u8.ToArray());
        RecordHeader[] headers = [new RecordHeader("origin", "shop"u8.ToArray())];
        builder.Append(0, Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), headers);
        return builder.BuildArray();
    }
}
