using Moldau.Storage.Files;

namespace Moldau.Storage.Tests.Files;

/// <summary>Tests the system calls that make the name of a new file durable, for each system.</summary>
public sealed class FolderFlushTests
{
    private const int NotSupported = 45,
        InvalidArgument = 22,
        InputOutput = 5;

    [Fact]
    public void On_macos_a_folder_is_flushed_to_the_medium()
    {
        var calls = new Calls();
        FolderFlush.Run("/data/t-0", calls, isMacOS: true);
        Assert.Equal(["open /data/t-0", "F_FULLFSYNC", "close"], calls.Made);
    }

    [Fact]
    public void On_linux_a_folder_is_flushed_by_fsync()
    {
        var calls = new Calls();
        FolderFlush.Run("/data/t-0", calls, isMacOS: false);
        Assert.Equal(["open /data/t-0", "fsync", "close"], calls.Made);
    }

    [Theory]
    [InlineData(NotSupported)]
    [InlineData(InvalidArgument)]
    public void On_macos_a_file_system_without_full_flushes_gets_fsync(int errno)
    {
        var calls = new Calls { FullFlushAnswer = errno };
        FolderFlush.Run("/data/t-0", calls, isMacOS: true);
        Assert.Equal(["open /data/t-0", "F_FULLFSYNC", "fsync", "close"], calls.Made);
    }

    [Fact]
    public void A_failed_full_flush_is_not_replaced_by_fsync()
    {
        var calls = new Calls { FullFlushAnswer = InputOutput };
        DiskException failure = Assert.Throws<DiskException>(() => FolderFlush.Run("/data/t-0", calls, isMacOS: true));
        Assert.Equal(DiskFailure.Flush, failure.Failure);
        Assert.Equal(["open /data/t-0", "F_FULLFSYNC", "close"], calls.Made);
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

        public int FullFlushAnswer { get; init; }

        public int FlushAnswer { get; init; }

        public int Open(string directory, out int descriptor)
        {
            Made.Add($"open {directory}");
            descriptor = 7;
            return 0;
        }

        public int FullFlush(int descriptor) => Make("F_FULLFSYNC", descriptor, FullFlushAnswer);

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
