using Moldau.Fuzz.Inputs;
using Moldau.Simulation;

namespace Moldau.Fuzz.Targets;

/// <summary>A target whose input is a sequence of bytes.</summary>
internal abstract class ByteTarget : FuzzTarget
{
    private IReadOnlyList<byte[]>? good;

    /// <summary>Gets the valid inputs that are mutated.</summary>
    public IReadOnlyList<byte[]> Good => good ??= MakeGood();

    public sealed override void Execute(SeededRandom random)
    {
        byte[] input = Mutator.Mutate(Good, random);
        Mend(input, random);
        try
        {
            Run(input);
        }
        catch (Exception escaped)
        {
            throw new FuzzFindingException($"{escaped}\n  input: {Convert.ToHexStringLower(input)}");
        }
    }

    /// <summary>Processes an input. Every exception is a finding.</summary>
    public abstract void Run(byte[] input);

    /// <summary>
    /// Returns whether an input is accepted as valid. All <see cref="Good"/> inputs must be, or the target would only test its first check.
    /// </summary>
    public abstract bool Accepts(byte[] input);

    protected abstract IReadOnlyList<byte[]> MakeGood();

    /// <summary>Corrects parts of a mutated input, such as checksums, that would be refused before anything else is tested.</summary>
    protected virtual void Mend(byte[] input, SeededRandom random) { }

    /// <summary>Throws if <paramref name="work"/> allocates more than the limit.</summary>
    protected static void Bounded(long bytesMax, Action work)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        work();
        long taken = GC.GetAllocatedBytesForCurrentThread() - before;
        if (taken > bytesMax)
            throw new FuzzFindingException($"allocated {taken} bytes, but the limit is {bytesMax}");
    }
}
