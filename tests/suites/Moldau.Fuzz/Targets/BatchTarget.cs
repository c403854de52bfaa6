using Moldau.Fuzz.Inputs;
using Moldau.Protocol.Batches;
using Moldau.Simulation;

namespace Moldau.Fuzz.Targets;

/// <summary>
/// Reads batches of every format. The result must be records or a <see cref="RecordFormatException"/>, within the memory limit.
/// </summary>
internal sealed class BatchTarget : ByteTarget
{
    private const int DecompressedBytesMax = 256 * 1024;

    public override string Name => "batches";

    public override int ExecutionsInCi => 20_000;

    public override void Run(byte[] input) => Accepts(input);

    public override bool Accepts(byte[] input)
    {
        bool taken = true;
        // The pool may return an array of twice the requested size, and a buffer grows by doubling.
        Bounded((8L * DecompressedBytesMax) + (200L * input.Length), () =>
        {
            var walk = new RecordBatchEnumerator(input);
            while (walk.MoveNext())
                taken &= Read(input.AsMemory(walk.Position, walk.CurrentBytes.Length));
            taken &= walk.State == BatchScan.End;
        });
        return taken;
    }

    protected override IReadOnlyList<byte[]> MakeGood() => SampleBatches.All();

    protected override void Mend(byte[] input, SeededRandom random) => SampleBatches.Mend(input, random);

    private static bool Read(ReadOnlyMemory<byte> batch)
    {
        bool taken = RecordBatch.IsValid(batch.Span);
        long bytes = 0;
        try
        {
            foreach (Record record in RecordReader.Open(batch, decompressedBytesMax: DecompressedBytesMax))
            {
                bytes += record.Key.Length + record.Value.Length;
                foreach (RecordHeader header in record.Headers)
                    bytes += header.Value.Length;
            }
        }
        catch (RecordFormatException)
        {
            taken = false;
        }

        // Each record takes part of the decompressed bytes, so this limits the number of records too.
        if (bytes > DecompressedBytesMax + (4L * batch.Length))
            throw new FuzzFindingException($"the records have {bytes} bytes");
        return taken;
    }
}
