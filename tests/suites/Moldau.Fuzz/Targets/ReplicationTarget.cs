using Moldau.Fuzz.Inputs;
using Moldau.Protocol.Batches;
using Moldau.Simulation;

namespace Moldau.Fuzz.Targets;

/// <summary>
/// Validation of a leader's records by a follower. The result must be complete valid batches from the start of the input, or a
/// <see cref="RecordFormatException"/>.
/// </summary>
internal sealed class ReplicationTarget : ByteTarget
{
    public override string Name => "replication";

    public override int ExecutionsInCi => 20_000;

    public override void Run(byte[] input) => Accepts(input);

    public override bool Accepts(byte[] input)
    {
        try
        {
            ReplicatedRecords found = ReplicatedRecords.Scan(input);
            if (found.ValidBytes > input.Length || (found.BatchCount > 0 && found.LastOffset < found.FirstOffset))
                throw new FuzzFindingException(found.ToString());
            return found.ValidBytes == input.Length;
        }
        catch (RecordFormatException)
        {
            return false;
        }
    }

    protected override IReadOnlyList<byte[]> MakeGood() => [.. SampleBatches.All().Where(Accepts)];

    protected override void Mend(byte[] input, SeededRandom random) => SampleBatches.Mend(input, random);
}
