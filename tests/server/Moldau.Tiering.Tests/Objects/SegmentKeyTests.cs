using Moldau.Protocol;
using Moldau.Tiering.Objects;

namespace Moldau.Tiering.Tests.Objects;

public sealed class SegmentKeyTests
{
    private const string Path = "my-events.v1-hpwdWMiYSw-nMRwxEONv8A/12/00000000000000000851-VTYd-j6hQCyewI7vCaeM2g";

    [Theory]
    [InlineData("")]
    [InlineData(Path)]
    [InlineData(Path + ".log.tmp")]
    [InlineData("other/" + Path + ".log")]
    [InlineData("-hpwdWMiYSw-nMRwxEONv8A/12/00000000000000000851-VTYd-j6hQCyewI7vCaeM2g.log")]
    [InlineData("events_hpwdWMiYSw-nMRwxEONv8A/12/00000000000000000851-VTYd-j6hQCyewI7vCaeM2g.log")]
    [InlineData("events-hpwdWMiYSw-nMRwxEONv8A/012/00000000000000000851-VTYd-j6hQCyewI7vCaeM2g.log")]
    [InlineData("events-hpwdWMiYSw-nMRwxEONv8A/12/99999999999999999999-VTYd-j6hQCyewI7vCaeM2g.log")]
    public void Other_keys_are_not_taken_for_those_of_a_segment(string key) => Assert.False(SegmentKey.TryParse(key, out _));

    [Theory]
    [InlineData(".log")]
    [InlineData(".indexes")]
    [InlineData(".rsm-manifest")]
    public void A_key_tells_partition_start_and_id(string suffix)
    {
        Assert.True(SegmentKey.TryParse(Path + suffix, out SegmentKey key));
        var partition = new RemotePartition(Uuid.Parse("hpwdWMiYSw-nMRwxEONv8A"), "my-events.v1", 12);
        Assert.Equal(new SegmentKey(partition, 851, Uuid.Parse("VTYd-j6hQCyewI7vCaeM2g")), key);
    }
}
