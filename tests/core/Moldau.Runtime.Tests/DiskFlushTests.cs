using Microsoft.Win32.SafeHandles;

namespace Moldau.Runtime.Tests;

public sealed class DiskFlushTests
{
    private const int InputOutput = 5,
        InvalidArgument = 22;

    [Fact]
    public void A_failed_fsync_is_an_exception_that_names_the_file()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Linux refuses to flush /dev/null");
        using SafeFileHandle file = File.OpenHandle("/dev/null", access: FileAccess.Write, share: FileShare.ReadWrite);
        IOException failure = Assert.Throws<IOException>(() => DiskFlush.File(file, "/dev/null"));
        Assert.StartsWith("/dev/null: flush: ", failure.Message, StringComparison.Ordinal);
        Assert.Equal((InvalidArgument, InvalidArgument), (failure.HResult, DiskFlush.WithMetadata(file)));
    }

    [Fact]
    public void An_ordinary_file_is_flushed()
    {
        string path = Path.GetTempFileName();
        using SafeFileHandle file = File.OpenHandle(path, access: FileAccess.Write, options: FileOptions.DeleteOnClose);
        RandomAccess.Write(file, "content"u8, 0);
        DiskFlush.File(file, path);
        Assert.Equal(0, DiskFlush.WithMetadata(file));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(InputOutput)]
    public void On_macos_the_result_of_a_full_flush_counts(int errno) =>
        Assert.Equal(errno, DiskFlush.OnMacOS(() => errno, static () => throw new InvalidOperationException("fsync was called")));

    [Theory]
    [InlineData(InvalidArgument)]
    [InlineData(25)] // ENOTTY
    [InlineData(45)] // ENOTSUP
    public void On_macos_a_file_system_without_full_flushes_gets_fsync(int errno) =>
        Assert.Equal(InputOutput, DiskFlush.OnMacOS(() => errno, static () => InputOutput));
}
