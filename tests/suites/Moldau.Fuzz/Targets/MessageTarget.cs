using Moldau.Fuzz.Inputs;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Simulation;

namespace Moldau.Fuzz.Targets;

/// <summary>
/// A message at one version. Reading bytes must give a message or a <see cref="WireFormatException"/>, with memory in proportion to the
/// input. Writing a message that was read, reading the result and writing it again must give the same bytes.
/// </summary>
internal sealed class MessageTarget(MessageSchema schema, short version) : ByteTarget
{
    private const int RandomSamples = 3;

    /// <summary>Maximum memory per input byte: an element takes at least one byte and becomes an object with arrays.</summary>
    private const int BytesPerByte = 400;

    /// <summary>Maximum memory of an exception with its path, texts and stack trace.</summary>
    private const int BytesAtLeast = 16 * 1024;

    private static readonly Lazy<ILookup<string, byte[]>> Golden = new(Corpus.GoldenMessages);

    public override string Name => $"{schema.Name}.{version}";

    public override int ExecutionsInCi => 80;

    public override void Run(byte[] input)
    {
        IMessage message = MessageCatalog.Create(schema.Name)!;
        if (!Read(message, input))
            return;
        byte[] once = Write(message);
        IMessage again = MessageCatalog.Create(schema.Name)!;
        var reader = new WireReader(once);
        again.Read(ref reader, version);
        if (reader.Remaining > 0)
            throw new FuzzFindingException($"{reader.Remaining} bytes are left after reading the written message");
        byte[] twice = Write(again);
        if (!once.AsSpan().SequenceEqual(twice))
            throw new FuzzFindingException($"first written as {Convert.ToHexStringLower(once)}, then as {Convert.ToHexStringLower(twice)}");
    }

    public override bool Accepts(byte[] input) => Read(MessageCatalog.Create(schema.Name)!, input);

    protected override IReadOnlyList<byte[]> MakeGood()
    {
        SeededRandom random = FuzzRun.RandomOf(this, 0);
        List<byte[]> samples = [Write(MessageCatalog.Create(schema.Name)!), .. Golden.Value[Name]];
        for (int i = 0; i < RandomSamples; i++)
            samples.Add(SampleMessage.Bytes(schema, version, random));
        // The first read creates static data of the type, which must not be counted.
        foreach (byte[] sample in samples)
            Decode(MessageCatalog.Create(schema.Name)!, sample);
        return samples;
    }

    private bool Read(IMessage message, byte[] input)
    {
        bool taken = true;
        Bounded(BytesAtLeast + ((long)BytesPerByte * input.Length), () => taken = Decode(message, input));
        return taken;
    }

    private bool Decode(IMessage message, byte[] input)
    {
        try
        {
            var reader = new WireReader(input);
            message.Read(ref reader, version);
            return true;
        }
        catch (WireFormatException)
        {
            return false;
        }
    }

    private byte[] Write(IMessage message)
    {
        using var writer = new WireWriter();
        message.Write(writer, version);
        return writer.ToArray();
    }
}
