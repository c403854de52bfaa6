using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Moldau.Runtime;

namespace Moldau.Web.Serving;

/// <summary>
/// Reads the body of a request when the site asks for it, which is after the login. Only then a client that expects 100 (Continue) gets it.
/// The body keeps its place in memory until it is disposed.
/// </summary>
/// <param name="source">The body as Kestrel reads it.</param>
/// <param name="length">The size that the client has announced; null if it sends chunks.</param>
/// <param name="connection">The connection.</param>
/// <param name="places">The places for bodies.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Logs uploads that are closed.</param>
/// <param name="late">Cancelled when the time for the answer is over.</param>
internal sealed class RequestBody(
    Stream source,
    long? length,
    KestrelConnection connection,
    BodyPlaces places,
    TimeProvider time,
    ILogger logger,
    CancellationToken late
) : IDisposable
{
    private const int FirstBytes = 4 * 1024;

    private BodyPlaces.Sender? sender;
    private MemoryLease place,
        memory;
    private int leasedBytes;
    private UploadWatch? watch;

    /// <summary>Gets whether the body has been read to its end.</summary>
    public bool IsRead { get; private set; }

    /// <summary>Reads the body; empty if there is none. To call once.</summary>
    /// <param name="limit">The maximum size.</param>
    /// <exception cref="PageException">The body is too large, damaged or too slow.</exception>
    /// <exception cref="IOException">The client has gone.</exception>
    public async Task<ReadOnlyMemory<byte>> ReadAsync(int limit)
    {
        try
        {
            return await ReceiveAsync(Math.Min(limit, places.BytesMax));
        }
        catch (BadHttpRequestException e)
        {
            throw new PageException(e.StatusCode, $"The body cannot be read: {e.Message}");
        }
        catch (OperationCanceledException e)
        {
            throw new IOException("the connection was closed before the end of the body", e);
        }
        finally
        {
            watch?.Dispose();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        ReturnMemory();
        place.Dispose();
        place = default;
        if (sender is not null)
            places.Leave(sender);
        sender = null;
    }

    private void ReturnMemory()
    {
        watch?.Dispose();
        memory.Dispose();
        memory = default;
    }

    private async Task<ReadOnlyMemory<byte>> ReceiveAsync(int limit)
    {
        if (length > limit)
            throw TooLarge(limit);
        // One more byte shows that chunks exceed the limit.
        int most = (int?)length ?? limit + 1,
            count = 0;
        byte[] body = new byte[Math.Min(most, FirstBytes)];
        while (count < most)
        {
            if (count == body.Length)
                Array.Resize(ref body, await NextSizeAsync(count, most));
            int read = await source.ReadAsync(body.AsMemory(count), CancellationToken.None);
            if (read == 0)
                break;
            count += read;
            watch?.Report(count);
        }

        IsRead = count <= limit;
        return IsRead ? body.AsMemory(0, count) : throw TooLarge(limit);
    }

    // Announcing a size takes no memory and no place: the bytes of a small body have to arrive first.
    private async Task<int> NextSizeAsync(int size, int most)
    {
        int next = length is not null && size >= WebLimits.SmallBodyBytes ? most : (int)Math.Min(4L * size, most);
        if (next <= WebLimits.SmallBodyBytes + 1 || next <= leasedBytes)
            return next;
        connection.SetInUse(true);
        sender ??= places.Enter(connection.Address);
        bool isLarge = next > WebLimits.MediumBodyBytes;
        // The owner of a lease must not wait. The place that the body has bounds it meanwhile.
        ReturnMemory();
        MemoryLease larger = await places.TakePlaceAsync(sender, isLarge, late);
        place.Dispose();
        place = larger;
        leasedBytes = isLarge ? most : Math.Min(most, WebLimits.MediumBodyBytes);
        memory = await places.TakeMemoryAsync(sender, leasedBytes, late);
        watch = new UploadWatch(connection, places, leasedBytes, size, time, logger);
        return next;
    }

    private static PageException TooLarge(int limit) => new(413, $"The body has more than {limit} bytes.");
}
