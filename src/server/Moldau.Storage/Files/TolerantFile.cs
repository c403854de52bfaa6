using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Moldau.Protocol;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Files;

/// <summary>
/// Reads a file in which the device may fail to read single blocks. Such a block is returned as bytes that no checksum confirms, so that
/// it counts as damage of that place. Too many of them are a failure of the disk. Used by one thread at a time.
/// </summary>
internal sealed class TolerantFile(IRegionFile file, string path, ILogger logger) : IRegionFile
{
    private const byte Filler = 0xA5;

    private HashSet<long>? unreadable;

    public SafeFileHandle? Handle => null;

    public int Read(long position, Span<byte> target)
    {
        try
        {
            if (unreadable is null)
                return file.Read(position, target);
        }
        catch (DiskException failure) when (failure.Failure == DiskFailure.Io)
        {
            unreadable = [];
        }

        return ReadBlock(position, target[..(int)Math.Min(target.Length, Limits.BlockBytes - position % Limits.BlockBytes)], unreadable);
    }

    public void Release() { }

    // A block is tried once only: a device may take seconds to give up.
    private int ReadBlock(long position, Span<byte> target, HashSet<long> failed)
    {
        try
        {
            if (!failed.Contains(position / Limits.BlockBytes))
                return file.Read(position, target);
        }
        catch (DiskException failure) when (failure.Failure == DiskFailure.Io && failed.Count < Limits.UnreadableBlocksMax)
        {
            failed.Add(position / Limits.BlockBytes);
            LogMessages.BlockUnreadable(logger, path, position, failure.Message);
        }

        target.Fill(Filler);
        return target.Length;
    }
}
