using Moldau.Storage.Files;

namespace Moldau.Storage.Tests.Files;

/// <summary>Tests the system calls that make the name of a new file durable, for each system.</summary>
public sealed class FolderFlushTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(22)] // EINVAL: the file system has no flush for folders
    public void A_folder_is_flushed_if_its_file_system_can(int errno)
    {
        var calls = new Calls { FlushAnswer = errno };
        FolderFlush.Run("/data/t-0", calls);
        Assert.Equal(["open /data/t-0", "fsync", "close"], calls.Made);
    }

    [Fact]
    public void An_error_of_the_device_fails_the_flush()
    {
        var calls = new Calls { FlushAnswer = 5 }; // EIO
        Assert.Equal(DiskFailure.Flush, Assert.Throws<DiskException>(() => FolderFlush.Run("/data/t-0", calls)).Failure);
        Assert.Equal(["open /data/t-0", "fsync", "close"], calls.Made);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)] // ERROR_INVALID_FUNCTION, the answer of a network share
    [InlineData(50, false)] // ERROR_NOT_SUPPORTED
    public void On_windows_a_folder_is_flushed_if_its_file_system_can(int error, bool isFlushed)
    {
        var calls = new Calls { FlushAnswer = error };
        Assert.Equal(isFlushed, FolderFlush.TryRunOnWindows("/data/t-0", calls));
        Assert.Equal(["open /data/t-0", "fsync", "close"], calls.Made);
    }

    [Fact]
    public void On_windows_an_error_of_the_device_fails_the_flush()
    {
        var calls = new Calls { FlushAnswer = 1117 }; // ERROR_IO_DEVICE
        Assert.Equal(DiskFailure.Flush, Assert.Throws<DiskException>(() => FolderFlush.TryRunOnWindows("/data/t-0", calls)).Failure);
    }

    private sealed class Calls : IFolderCalls
    {
        public List<string> Made { get; } = [];

        public int FlushAnswer { get; init; }

        public int Open(string directory, out int descriptor)
        {
            Made.Add($"open {directory}");
            descriptor = 7;
            return 0;
        }

        public int Flush(int descriptor) => Make("fsync", descriptor, FlushAnswer);

        public void Close(int descriptor) => Make("close", descriptor, 0);

        private int Make(string call, int descriptor, int answer)
        {
            Assert.Equal(7, descriptor);
            Made.Add(call);
            return answer;
        }
    }
}
