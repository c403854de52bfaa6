using System.Numerics;
using Moldau.Protocol;
using Moldau.Protocol.Compression;

namespace Moldau.Runtime;

/// <summary>Runs work that decompresses batches within <see cref="MemoryBudget.Decompression"/>.</summary>
public static class DecompressionMemory
{
    /// <summary>The size of a buffer that needs no lease. The number of threads bounds how many exist.</summary>
    public const int UnleasedBytes = 1024 * 1024;

    /// <summary>A buffer that holds every batch that is read at all.</summary>
    public const int StoredBytesMax = 2 * Limits.DecompressedBatchBytes;

    // With this factor the attempts that fail take a third of the time of the last one.
    private const int Growth = 4;

    /// <summary>
    /// Runs work with a <see cref="DecompressionLimit"/>, and again with a larger one as long as that is exceeded. It holds no lease while
    /// it waits for the next.
    /// </summary>
    /// <param name="memory">The budget.</param>
    /// <param name="run">Runs blocking work.</param>
    /// <param name="work">The work, which must be able to continue after a <see cref="DecompressionLimitException"/>.</param>
    /// <param name="expectedBytes">The expected size of the largest decompressed batch.</param>
    /// <param name="bytesMax">The size of the largest buffer, a power of two.</param>
    /// <param name="needsMemory">Waits for as long as running work may use its buffer; null if that is until it ends.</param>
    /// <exception cref="DecompressionLimitException">A batch does not fit the largest buffer.</exception>
    public static async Task DecompressAsync(
        this MemoryBudget memory,
        Func<Action, Task> run,
        Action work,
        long expectedBytes = 0,
        int bytesMax = StoredBytesMax,
        Func<Task, Task>? needsMemory = null
    )
    {
        int bytes = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Min(Math.Max(expectedBytes, UnleasedBytes), bytesMax));
        for (; ; bytes = Math.Min(Growth * bytes, bytesMax))
        {
            // Twice the buffer: beside it is the one that it replaces while it grows, and later a copy in another codec.
            MemoryLease lease = bytes <= UnleasedBytes ? default : await memory.Decompression.TakeAsync(2L * bytes);
            try
            {
                Task running;
                using (lease)
                {
                    running = run(() =>
                    {
                        using DecompressionLimit limit = DecompressionLimit.Enter(bytes);
                        work();
                    });
                    await (bytes > UnleasedBytes && needsMemory is not null ? needsMemory(running) : running);
                }

                await running;
                return;
            }
            catch (DecompressionLimitException) when (bytes < bytesMax)
            {
                // The next attempt has more.
            }
        }
    }
}
