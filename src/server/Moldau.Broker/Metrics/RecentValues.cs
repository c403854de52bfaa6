using System.Numerics;

namespace Moldau.Broker.Metrics;

/// <summary>
/// A histogram of values from 0 to 2^32 with a relative error of 3 %, in which older values count less and less. Also has the exact sum and
/// number of all values. Not thread-safe.
/// </summary>
internal sealed class RecentValues
{
    private const int Steps = 16,
        StepBits = 4;

    private readonly uint[] buckets = new uint[(32 - StepBits + 1) * Steps];
    private ulong recent;

    /// <summary>Gets the sum of all values.</summary>
    public double Sum { get; private set; }

    /// <summary>Gets the number of all values.</summary>
    public long Count { get; private set; }

    /// <summary>Gets whether there are values recent enough for <see cref="Quantile"/>.</summary>
    public bool HasRecent => recent > 0;

    /// <summary>Adds a value that stands for several.</summary>
    public void Add(double value, int weight)
    {
        Sum += value * weight;
        Count += weight;
        recent += (uint)weight;
        buckets[BucketOf((uint)Math.Clamp(value, 0, uint.MaxValue))] += (uint)weight;
    }

    /// <summary>Adds all values of another histogram.</summary>
    public void Add(RecentValues other)
    {
        Sum += other.Sum;
        Count += other.Count;
        recent += other.recent;
        for (int i = 0; i < buckets.Length; i++)
            buckets[i] += other.buckets[i];
    }

    /// <summary>Halves the weight of the values so far. What has become too light is forgotten.</summary>
    public void Age()
    {
        if (recent == 0)
            return;
        recent = 0;
        for (int i = 0; i < buckets.Length; i++)
            recent += buckets[i] >>= 1;
    }

    /// <summary>Returns the value below which a share of the recent values lies.</summary>
    public double Quantile(double share)
    {
        double rank = share * recent,
            seen = 0;
        int i = 0;
        for (; i < buckets.Length - 1; i++)
        {
            seen += buckets[i];
            if (seen >= rank && seen > 0)
                break;
        }

        return MiddleOf(i);
    }

    // Each power of two has as many buckets as there are steps.
    private static int BucketOf(uint value)
    {
        int shift = Math.Max(0, BitOperations.Log2(value | 1) - StepBits);
        return (shift * Steps) + (int)(value >> shift);
    }

    private static double MiddleOf(int bucket)
    {
        int shift = Math.Max(0, (bucket / Steps) - 1);
        double first = (double)(bucket - (shift * Steps)) * (1L << shift);
        return first + (((1L << shift) - 1) / 2.0);
    }
}
