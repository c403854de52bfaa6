using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Tests.Facts;

namespace Moldau.Storage.Tests.Directories;

public sealed class MetaPropertiesTests
{
    [Theory]
    [InlineData("")]
    [InlineData("version=0\ncluster.id=c\nnode.id=1\n")]
    [InlineData("version=1\nnode.id=1\n")]
    [InlineData("version=1\ncluster.id=c\n")]
    [InlineData("version=1\ncluster.id=c\nnode.id=one\n")]
    [InlineData("version=1\ncluster.id=c\nnode.id=1\ndirectory.id=short\n")]
    public void A_file_that_is_not_of_version_1_is_refused(string text)
    {
        var disk = new SimulatedDisk(1);
        using (IFile file = disk.Open("/meta.properties", FileOpen.CreateEmpty))
            file.Write(0, System.Text.Encoding.ASCII.GetBytes(text));
        Assert.Throws<CheckpointException>(() => MetaProperties.Read(disk, "/"));
    }

    [Fact]
    public void Properties_are_read_back_after_a_power_cut()
    {
        var disk = new SimulatedDisk(1);
        var properties = new MetaProperties("MkU3OEVBNTcwNTJENDM2Qg", (BrokerId)1, Uuid.Parse("a2tCygUmQyitnnTbfnlNkw"));
        Assert.Null(MetaProperties.Read(disk, "/"));
        properties.Write(disk, "/");
        disk.PowerCut();
        Assert.Equal(properties, MetaProperties.Read(disk, "/"));
    }

    [Fact]
    public void A_file_of_kafka_is_read()
    {
        using TemporaryFolder folder = SharedFacts.Unpack("plain");
        MetaProperties? properties = MetaProperties.Read(new PhysicalFileSystem(), Path.Join(folder.Path, "data"));
        Assert.Equal(new MetaProperties("MkU3OEVBNTcwNTJENDM2Qg", (BrokerId)1, Uuid.Parse("a2tCygUmQyitnnTbfnlNkw")), properties);
    }
}
