using Moldau.Tiering.Objects;

namespace Moldau.Tiering.Tests.Objects;

public sealed class CustomMetadataTests
{
    [Theory]
    [InlineData("01")]
    [InlineData("0100FFFFFFFF07")]
    [InlineData("01020100")]
    [InlineData("0102020561")]
    [InlineData("FFFFFFFFFFFF")]
    public void Damaged_fields_are_refused(string hex) =>
        Assert.Throws<InvalidDataException>(() => CustomMetadata.Parse(Convert.FromHexString(hex)));

    [Theory]
    [InlineData("01000394A403", 26_890L, null, null)] // as the plugin wrote it
    [InlineData("03000102010303702F0202026B", 1L, "p/", "k")]
    [InlineData("01010101", null, "", null)]
    public void Fields_are_tagged_as_in_Kafka(string hex, long? size, string? prefix, string? key)
    {
        var fields = new CustomMetadata(size, prefix, key);
        Assert.Equal(hex, Convert.ToHexString(fields.ToBytes()!));
        Assert.Equal(fields, CustomMetadata.Parse(Convert.FromHexString(hex)));
    }

    [Fact]
    public void Unknown_fields_are_skipped_and_no_fields_are_no_metadata()
    {
        Assert.Equal(new CustomMetadata(1, null, null), CustomMetadata.Parse(Convert.FromHexString("020001020902AABB")));
        Assert.Null(default(CustomMetadata).ToBytes());
    }
}
