using Moldau.Broker.Tests.Quorum;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Tests.Directories;

/// <summary>Tests that the message about a failed log directory says how to repair it.</summary>
public sealed class DirectoryAdviceTests
{
    [Theory]
    [InlineData(DiskFailure.Full, "Free space")]
    [InlineData(DiskFailure.Flush, "replace it if it is broken")]
    [InlineData(DiskFailure.Io, "repair or replace")]
    [InlineData(DiskFailure.Denied, "permission to read and write")]
    [InlineData(DiskFailure.Exhausted, "ulimit -n")]
    public void Each_kind_of_disk_failure_has_its_own_advice(DiskFailure failure, string remedy)
    {
        string advice = DirectoryAdvice.For(new DiskException(failure, "/data/t-0", "it failed"));
        Assert.Contains(remedy, advice, StringComparison.Ordinal);
        Assert.Contains("restart the node", advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(FileOpen.ReadWrite)]
    [InlineData(FileOpen.OpenOrCreate)]
    [InlineData(FileOpen.CreateEmpty)]
    [InlineData(null)]
    public void A_directory_in_the_place_of_a_file_is_named_as_such(FileOpen? mode)
    {
        using var folder = new TemporaryFolder();
        var files = new PhysicalFileSystem();
        string path = Path.Join(folder.Path, "leader-epoch-checkpoint");
        files.CreateDirectory(path);
        files.Open(path + ".tmp", FileOpen.CreateEmpty).Dispose();

        DiskException failure = Assert.Throws<DiskException>(() =>
        {
            if (mode is null)
                files.Rename(path + ".tmp", path);
            else
                files.Open(path, mode.Value).Dispose();
        });

        Assert.Equal($"{path} is a directory, but has to be a file", failure.Message);
        Assert.StartsWith("Move that directory out", DirectoryAdvice.For(failure), StringComparison.Ordinal);
    }

    [Fact]
    public void The_message_of_a_disk_failure_has_no_full_stop_so_that_advice_can_follow()
    {
        using var folder = new TemporaryFolder();
        DiskException failure = Assert.Throws<DiskException>(() => new PhysicalFileSystem().ListFiles(Path.Join(folder.Path, "absent")));
        Assert.False(failure.Message.EndsWith('.'));
    }

    [Fact]
    public void Other_exceptions_have_general_advice() =>
        Assert.Contains("restart the node", DirectoryAdvice.For(new IOException("odd")), StringComparison.Ordinal);
}
