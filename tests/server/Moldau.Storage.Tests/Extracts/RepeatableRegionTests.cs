using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Extracts;

namespace Moldau.Storage.Tests.Extracts;

public sealed class RepeatableRegionTests : IDisposable
{
    private const int Start = 1000,
        Length = 100_000;

    private readonly byte[] content = [.. Enumerable.Range(0, Start + Length + 50).Select(static i => (byte)(i % 251))];
    private readonly IFile file;
    private readonly RepeatableRegion region;

    public RepeatableRegionTests()
    {
        var disk = new SimulatedDisk(1);
        disk.CreateDirectory("/data");
        file = disk.Open("/data/file", FileOpen.CreateEmpty);
        file.Write(0, content);
        region = new RepeatableRegion(new FileRegion(file, Start, Length));
    }

    public void Dispose() => file.Dispose();

    [Theory]
    [InlineData(0, Length)]
    [InlineData(1, 20)]
    [InlineData(16_380, 40_000)]
    [InlineData(Length - 3, 3)]
    public void A_byte_that_has_changed_since_its_first_read_cannot_be_read(int from, int count)
    {
        var part = new FileRegion(region, Start + from, count);
        Assert.Equal(content[(Start + from)..(Start + from + count)], part.ReadAll());
        Assert.True(region.TryVerify(part.Position, count, mayWait: true));

        file.Write(part.Position + count - 1, [255]);

        Assert.Throws<IOException>(part.ReadAll);
        Assert.Throws<IOException>(() => region.TryVerify(part.Position, count, mayWait: true));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(16_384)]
    [InlineData(20_000)]
    public void A_file_that_has_shrunk_since_its_first_read_cannot_be_read(int length)
    {
        new FileRegion(region, Start, Length).ReadAll();
        file.SetLength(Start + length);
        Assert.Throws<IOException>(() => region.TryVerify(Start, Length, mayWait: true));
    }

    [Fact]
    public void Reads_end_with_the_region() =>
        Assert.Equal((5, 0), (region.Read(Start + Length - 5, new byte[20]), region.Read(Start + Length, new byte[20])));
}
