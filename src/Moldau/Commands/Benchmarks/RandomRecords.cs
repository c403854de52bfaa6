using System.Text;

namespace Moldau.Commands.Benchmarks;

/// <summary>Returns values with random content. They repeat after 16 MiB, so that creating them does not limit the benchmark.</summary>
internal sealed class RandomRecords
{
    private const int PoolBytes = 16 * 1024 * 1024;
    private static readonly string[] Cities = ["Brno", "Dresden", "Krakow", "Linz", "Ostrava", "Passau", "Prague", "Vienna"],
        States = ["created", "paid", "packed", "shipped", "returned"];

    private readonly byte[] pool;
    private readonly int recordBytes;
    private int position;

    /// <summary>Initializes the values.</summary>
    /// <param name="recordBytes">The size of a value.</param>
    /// <param name="isText">Whether values are pieces of a text that can be compressed, instead of random bytes.</param>
    public RandomRecords(int recordBytes, bool isText)
    {
        this.recordBytes = recordBytes;
        pool = new byte[Math.Max(PoolBytes, recordBytes)];
        var random = new Random(recordBytes);
        if (isText)
            FillWithOrders(pool, random);
        else
            random.NextBytes(pool);
    }

    /// <summary>Returns the next value. It is valid until the pool repeats.</summary>
    public Memory<byte> Next()
    {
        if (position + recordBytes > pool.Length)
            position = 0;
        Memory<byte> value = pool.AsMemory(position, recordBytes);
        position += recordBytes;
        return value;
    }

    // As in the records of applications, names repeat and numbers do not. The rest that is too short for an order stays blank.
    private static void FillWithOrders(Span<byte> rest, Random random)
    {
        while (Encoding.ASCII.TryGetBytes(NextOrder(random), rest, out int written))
            rest = rest[written..];
        rest.Fill((byte)' ');
    }

    private static string NextOrder(Random random) =>
        $$"""{"order":"{{random.NextInt64():x16}}","customer":{{random.Next(100_000)}},"cents":{{random.Next(50_000)}},"""
        + $$"""
            "currency":"EUR","city":"{{Cities[random.Next(Cities.Length)]}}","state":"{{States[random.Next(States.Length)]}}"}
            """;
}
