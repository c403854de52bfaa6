using System.Globalization;
using Moldau.Client.Admin;
using Moldau.Client.EntityFrameworkCore.Receiving;

namespace Moldau.Client.EntityFrameworkCore.Tests;

public sealed class OffsetMarkerTests
{
    private const string Prefix = "moldau.partitions=";

    private static readonly long[] Offsets = [.. Enumerable.Range(0, 25).Select(static n => (long)n), 1L << 40, long.MaxValue - 1000];

    [Theory, InlineData(0), InlineData(1), InlineData(10), InlineData(100), InlineData(int.MaxValue)]
    public void A_member_of_2dbd0536_reads_the_number_of_partitions_beside_the_marker(int partitions) => Assert.All(Offsets, offset =>
        {
            string start = $"{Prefix}{partitions}";
            CommittedOffset marked = OffsetMarker.Add(At(offset), origin: 7, start);
            Assert.Equal(partitions, ParseAsReleased(marked.Metadata));
            Assert.True(OffsetMarker.IsOn(marked));
            Assert.False(OffsetMarker.IsOn(At(offset) with { Metadata = start }));
        });

    [Theory, InlineData(null), InlineData(Prefix + "3")]
    public void A_reset_that_keeps_the_metadata_removes_the_marker(string? start) =>
        Assert.All(Offsets, offset =>
            Assert.All((long[])[1, 2, 10, 1000], shift =>
                Assert.False(OffsetMarker.IsOn(OffsetMarker.Add(At(offset), origin: 0, start) with { Offset = offset + shift }))
            )
        );

    [Theory, InlineData(null), InlineData(0L), InlineData(7L)]
    public void The_marker_keeps_the_origin(long? origin)
    {
        CommittedOffset marked = OffsetMarker.Add(At(9), origin, start: null);
        Assert.Equal((true, origin), (OffsetMarker.IsOn(marked), OffsetMarker.OriginOf(marked)));
    }

    [Theory, InlineData(null), InlineData(""), InlineData(Prefix), InlineData("moldau.inbox=0"), InlineData("mine")]
    public void Other_metadata_is_no_marker(string? metadata) => Assert.False(OffsetMarker.IsOn(At(0) with { Metadata = metadata }));

    private static CommittedOffset At(long offset) => new(new("orders", 0), offset);

    // A copy of the released parser, which must not follow later changes of GroupStart.
    private static int? ParseAsReleased(string? metadata) =>
        metadata?.StartsWith(Prefix, StringComparison.Ordinal) == true
        && int.TryParse(metadata.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int count)
            ? count
            : null;
}
