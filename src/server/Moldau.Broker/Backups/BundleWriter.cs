using Moldau.Broker.Scheduling;
using Moldau.Protocol.Batches;
using Moldau.Storage.Extracts;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>Gathers the new pieces of one round in few objects. Thread-safe.</summary>
internal sealed class BundleWriter(BackupServices services, long timeMs)
{
    /// <summary>The size at which a bundle is written.</summary>
    public const int BundleBytes = 8 * 1024 * 1024;

    private readonly Lock gate = new();
    private readonly WorkCounter writes = new();
    private List<byte[]> pieces = [];
    private BundleName name = new(timeMs, services.Random());
    private int size;
    private volatile bool isClosed,
        hasFailed,
        isWritten;

    /// <summary>Gets the time of the round.</summary>
    public long TimeMs => timeMs;

    /// <summary>Gets whether the round has ended, and takes no more pieces.</summary>
    public bool IsClosed => isClosed;

    /// <summary>Gets whether all pieces that were added are in the store.</summary>
    public bool IsWritten => isWritten;

    /// <summary>Adds the batches of a run, and writes the bundle if it is full. Returns null if the round has ended.</summary>
    public async Task<TailPiece?> AddAsync(BatchRun run, byte[] batches, CancellationToken cancellation)
    {
        uint crc = Crc32C.Compute(batches);
        TailPiece piece;
        (BundleName, List<byte[]>)? full;
        lock (gate)
        {
            if (isClosed)
                return null;
            piece = new TailPiece(name, size, batches.Length, crc, run.StartOffset, run.EndOffset, run.OpenAtStart);
            pieces.Add(batches);
            size += batches.Length;
            full = size >= BundleBytes ? Take() : null;
        }

        if (full is { } bundle)
            await WriteAsync(bundle, cancellation);
        return piece;
    }

    /// <summary>Writes the last bundle, and waits for the others.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        (BundleName, List<byte[]>)? last;
        lock (gate)
        {
            isClosed = true;
            last = size > 0 ? Take() : null;
        }

        if (last is { } bundle)
            await WriteAsync(bundle, cancellation);
        await writes.IdleAsync();
        isWritten = !hasFailed;
    }

    private (BundleName, List<byte[]>) Take()
    {
        (BundleName, List<byte[]>) taken = (name, pieces);
        (name, pieces, size) = (new BundleName(timeMs, services.Random()), [], 0);
        writes.Begin();
        return taken;
    }

    private async Task WriteAsync((BundleName Name, List<byte[]> Pieces) bundle, CancellationToken cancellation)
    {
        try
        {
            byte[] content = new byte[bundle.Pieces.Sum(static piece => piece.Length)];
            using var target = new MemoryStream(content);
            bundle.Pieces.ForEach(piece => target.Write(piece));
            await services.PutAsync(BackupKeys.Bundle(bundle.Name), content, cancellation);
        }
        catch
        {
            hasFailed = true;
            throw;
        }
        finally
        {
            writes.End();
        }
    }
}
