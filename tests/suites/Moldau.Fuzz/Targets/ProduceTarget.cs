using Moldau.Fuzz.Inputs;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Simulation;

namespace Moldau.Fuzz.Targets;

/// <summary>
/// Validation by a leader before an append. The result must be an error, or a batch that can be read after it got its offsets.
/// </summary>
internal sealed class ProduceTarget : ByteTarget
{
    private const int DecompressedBytesMax = 256 * 1024;
    private const short ProduceVersion = 13;

    public override string Name => "produce";

    public override int ExecutionsInCi => 20_000;

    public override void Run(byte[] input)
    {
        foreach (CompressionType? codec in new CompressionType?[] { null, CompressionType.Zstd })
            Append([.. input], codec, AppendOrigin.Client);
        Append([.. input], null, AppendOrigin.Coordinator);
    }

    public override bool Accepts(byte[] input) => Append([.. input], null, AppendOrigin.Client);

    protected override IReadOnlyList<byte[]> MakeGood() =>
        [.. SampleBatches.All().Where(batch => Append([.. batch], null, AppendOrigin.Client))];

    protected override void Mend(byte[] input, SeededRandom random) => SampleBatches.Mend(input, random);

    private static bool Append(byte[] payload, CompressionType? codec, AppendOrigin origin)
    {
        var options = new ProduceValidationOptions { Compression = codec, DecompressedBytesMax = DecompressedBytesMax };
        if (ProduceValidator.Validate(payload, options, ProduceVersion, origin, SampleBatches.TimeMs, out ValidatedBatch batch) is not null)
            return false;
        using (batch)
        {
            AssignedBatch assigned = ProduceValidator.AssignOffsets(batch, (Offset)1000, (LeaderEpoch)4, SampleBatches.TimeMs);
            ReplicatedRecords found = ReplicatedRecords.Scan(batch.Bytes.Span);
            if (found.BatchCount != 1 || found.FirstOffset != (Offset)1000 || found.LastOffset != assigned.LastOffset)
                throw new FuzzFindingException($"appended as {assigned}, read as {found}");
            int records = 0;
            foreach (Record record in RecordReader.Open(batch.Bytes, decompressedBytesMax: DecompressedBytesMax))
            {
                if (record.Offset != 1000 + records++)
                    throw new FuzzFindingException($"record {records - 1} has offset {record.Offset}");
            }

            if (records != assigned.LastOffset.Value - 999)
                throw new FuzzFindingException($"{records} records in a batch {assigned}");
        }

        return true;
    }
}
