using System.Buffers;
using System.IO.Hashing;
using Moldau.ObjectStores;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Compares files with those that the store has already.</summary>
internal sealed class StoredFiles(IObjectStore store)
{
    private const int ReadBytes = 8 << 20;

    /// <summary>Returns whether a file exists, and has the content with a hash.</summary>
    public async Task<bool> HasAsync(string key, UInt128 hash, CancellationToken cancellation)
    {
        XxHash128 stored = new();
        byte[] buffer = ArrayPool<byte>.Shared.Rent(ReadBytes);
        try
        {
            long position = 0;
            int count;
            do
            {
                count = await store.ReadAsync(key, position, buffer, cancellation);
                stored.Append(buffer.AsSpan(0, count));
                position += count;
            } while (count == buffer.Length);
            return stored.GetCurrentHashAsUInt128() == hash;
        }
        catch (ObjectStoreException failure) when (failure.Failure == ObjectStoreFailure.NoSuchObject)
        {
            return false;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
