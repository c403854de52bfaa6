namespace Moldau.ObjectStores;

/// <summary>Reads the bodies of HTTP responses into memory.</summary>
internal static class HttpBodies
{
    /// <summary>Reads a range of a length that the server has stated. A body that ends before is a failure, and no short object.</summary>
    public static async Task<int> ReadRangeAsync(Stream body, long length, Memory<byte> target, CancellationToken cancellation)
    {
        if (length < 0 || length > target.Length)
            throw new StoreRefusal(ObjectStoreFailure.Invalid, "the server does not answer with the range that was asked for");
        await body.ReadExactlyAsync(target[..(int)length], cancellation);
        return (int)length;
    }

    /// <summary>Reads a body whose length may not be stated (negative), and fails if it is longer than a limit.</summary>
    public static async Task<byte[]> ReadWholeAsync(Stream body, long length, int maxBytes, CancellationToken cancellation)
    {
        BoundedObjectStore.CheckSize(length, maxBytes);
        if (length >= 0)
        {
            byte[] content = new byte[length];
            await body.ReadExactlyAsync(content, cancellation);
            return content;
        }
        using var collected = new MemoryStream();
        byte[] buffer = new byte[16 * 1024];
        while (await body.ReadAsync(buffer, cancellation) is > 0 and var count)
        {
            BoundedObjectStore.CheckSize(collected.Length + count, maxBytes);
            collected.Write(buffer, 0, count);
        }
        return collected.ToArray();
    }
}
