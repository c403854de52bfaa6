using Moldau.Broker.Sharing;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Configuration.Rules;
using Moldau.Protocol;

namespace Moldau.Broker.Tests.Sharing;

/// <summary>Tests the durations of <c>share.auto.offset.reset</c>. The expectations are those of Java's <c>Duration.parse</c>.</summary>
public sealed class ShareOffsetResetTests
{
    private const string Key = "share.auto.offset.reset";

    [Theory]
    [InlineData("pt1h", 3_600_000)]
    [InlineData("P2DT3H4M5.678S", 183_845_678)]
    [InlineData("+PT1,5S", 1500)]
    [InlineData("PT1.S", 1000)]
    [InlineData("-PT-1H+1M", 3_540_000)]
    [InlineData("-PT-0.5S", 500)]
    [InlineData("PT1M-0.5S", 59_500)]
    [InlineData("-P0D", 0)]
    [InlineData("P1Dt", 86_400_000)]
    [InlineData("PT9223372036854775807S", 922_337_203_685_477)]
    public void Durations_of_Java_are_accepted(string duration, long ms)
    {
        Assert.Equal(ErrorCode.None, Validate(Of(duration), []));
        Assert.Equal(ms, SettingsOf(duration).ResetBackMs);
    }

    [Theory]
    [InlineData("P1M")]
    [InlineData("P1Y")]
    [InlineData("P1W")]
    [InlineData("P0Y0M1D")]
    [InlineData(" PT1H")]
    [InlineData("")]
    [InlineData("P")]
    [InlineData("Pt")]
    [InlineData("P1DT")]
    [InlineData("P1H")]
    [InlineData("PT1M1H")]
    [InlineData("PT1.5H")]
    [InlineData("PT.5S")]
    [InlineData("PT1.0000000001S")]
    [InlineData("PT-0.000000001S")]
    [InlineData("-PT1H")]
    [InlineData("PT--1S")]
    [InlineData("PT9223372036854775808S")]
    [InlineData("P106751991167301D")]
    public void Other_durations_are_refused(string duration) => Assert.Equal(ErrorCode.InvalidConfig, Validate(Of(duration), []));

    [Fact]
    public void A_duration_that_an_earlier_release_has_stored_keeps_its_meaning_and_blocks_no_other_change()
    {
        Assert.Equal(30 * 86_400_000L, SettingsOf("P1M").ResetBackMs);
        Assert.Equal(ErrorCode.None, Validate(new(Of("P1M")) { ["share.delivery.count.limit"] = "3" }, Of("P1M")));
    }

    private static Dictionary<string, string> Of(string duration) => new() { [Key] = $"by_duration:{duration}" };

    private static ErrorCode Validate(Dictionary<string, string> proposed, Dictionary<string, string> current) =>
        new CatalogConfigRules(new Dictionary<string, string>())
            .Validate(new ConfigResource(ConfigResourceType.Group, "g"), proposed, current)
            .Code;

    private static ShareSettings SettingsOf(string duration) =>
        ShareSettings.From(
            ConfigValues.ParseValid(ConfigCatalog.Group, Of(duration)),
            ConfigValues.Parse(ConfigCatalog.Broker, []),
            canHaveDeadLetters: false
        );
}
