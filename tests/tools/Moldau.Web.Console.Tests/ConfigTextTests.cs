using Moldau.Operations.Formats;

namespace Moldau.Web.Tests;

/// <summary>Parses configs as they are typed into a form.</summary>
public sealed class ConfigTextTests
{
    [Theory]
    [InlineData("retention.ms=3d", "retention.ms=259200000")]
    [InlineData("a.ms=7 days b.ms=1 day, c.ms=30 min d.ms=2 h", "a.ms=604800000 b.ms=86400000 c.ms=1800000 d.ms=7200000")]
    [InlineData("a.ms=1h30m, b.ms=500ms,c.ms=-1 d.ms=10M", "a.ms=5400000 b.ms=500 c.ms=-1 d.ms=10M")]
    [InlineData("cleanup.policy=compact,delete,segment.bytes=10M,", "cleanup.policy=compact,delete segment.bytes=10485760")]
    [InlineData("leader.replication.throttled.replicas=0:1,1:2", "leader.replication.throttled.replicas=0:1,1:2")]
    public void Configs_have_lists_and_units(string typed, string parsed) =>
        Assert.Equal(
            parsed,
            string.Join(' ', KeyValueParser.ParseConfigs("", KeyValueParser.Split(typed)).Select(static each => $"{each.Key}={each.Value}"))
        );
}
