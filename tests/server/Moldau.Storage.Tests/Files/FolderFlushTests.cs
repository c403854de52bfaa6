using Microsoft.Win32.SafeHandles;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Tests.Files;

/// <summary>Tests the system calls that make the name of a new file durable, for each system.</summary>
public sealed class FolderFlushTests
{
    private readonly List<SafeFileHandle> flushed = [];

    [Theory]
    [InlineData(0)]
    [InlineData(22)] // EINVAL: the file system has no flush for folders
    public void A_folder_is_flushed_if_its_file_system_can(int errno)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "opens a folder with the C library");
        Flush(errno);
        Assert.True(Assert.Single(flushed).IsClosed);
    }

    [Fact]
    public void An_error_of_the_device_fails_the_flush()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "opens a folder with the C library");
        Assert.Equal(DiskFailure.Flush, Assert.Throws<DiskException>(() => Flush(5)).Failure); // EIO
        Assert.True(Assert.Single(flushed).IsClosed);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)] // ERROR_INVALID_FUNCTION, the answer of a network share
    [InlineData(50, false)] // ERROR_NOT_SUPPORTED
    public void On_windows_a_folder_is_flushed_if_its_file_system_can(int error, bool isFlushed) =>
        Assert.Equal(isFlushed, WindowsFiles.IsFlushed("/data/t-0", error));

    [Fact]
    public void On_windows_an_error_of_the_device_fails_the_flush()
    {
        const int DeviceError = 1117; // ERROR_IO_DEVICE
        Assert.Equal(DiskFailure.Flush, Assert.Throws<DiskException>(() => WindowsFiles.IsFlushed("/data/t-0", DeviceError)).Failure);
    }

    private void Flush(int errno) => UnixFiles.FlushDirectory(Path.GetTempPath(), folder =>
        {
            Assert.True(File.GetAttributes(folder).HasFlag(FileAttributes.Directory));
            flushed.Add(folder);
            return errno;
        });
}
