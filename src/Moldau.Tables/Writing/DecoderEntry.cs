using Moldau.Tables.Decoding;

namespace Moldau.Tables.Writing;

/// <summary>Holds a decoder with its columns in the current batch, or the reason why its records do not fit.</summary>
internal sealed class DecoderEntry
{
    public RecordDecoder? Decoder { get; private set; }

    public BoundDecoder? Bound { get; private set; }

    public string? Problem { get; set; }

    public static DecoderEntry Of(Func<RecordDecoder> create)
    {
        var entry = new DecoderEntry();
        entry.Try(() => entry.Decoder = create());
        return entry;
    }

    public void Bind(RowBatch batch, bool isKey) => Try(() => Bound = batch.TryBind(Decoder!, isKey));

    /// <summary>Forgets why the schema did not fit the table, which may have changed.</summary>
    public void ForgetProblem() => Problem = Decoder is null ? Problem : null;

    private void Try(Action work)
    {
        try
        {
            work();
        }
        catch (FormatException e)
        {
            Problem = $"the schema does not fit the table: {e.Message}";
        }
    }
}
