using Moldau.Tables.Decoding;

namespace Moldau.Tables.Writing;

/// <summary>Holds a decoder with its columns in the current batch, or the reason why its records do not fit.</summary>
internal sealed class DecoderEntry
{
    public RecordDecoder? Decoder { get; private set; }

    public BoundDecoder? Bound { get; private set; }

    public string? Problem { get; set; }

    /// <summary>Gets why the table's owner may not see the schema, which then gets no columns and no other problem; else null.</summary>
    public string? Refusal { get; private init; }

    public static DecoderEntry Of(Func<RecordDecoder> create, string? refusal = null)
    {
        var entry = new DecoderEntry { Refusal = refusal };
        entry.Try(() => entry.Decoder = create());
        return entry;
    }

    /// <summary>Finds the columns of the schema in a batch, unless they are known or the schema does not fit.</summary>
    public void Bind(RowBatch batch, bool isKey)
    {
        if (Problem is null && Bound?.Batch != batch)
            BindAgain(batch, isKey);
    }

    /// <summary>Forgets why the schema did not fit the table, which may have changed.</summary>
    public void ForgetProblem() => Problem = Decoder is null ? Problem : null;

    // Separate method, so that a known binding allocates no closure.
    private void BindAgain(RowBatch batch, bool isKey)
    {
        Try(() => Bound = batch.TryBind(Decoder!, isKey));
        if (Bound is null)
            Problem ??= Refusal;
    }

    private void Try(Action work)
    {
        try
        {
            work();
        }
        catch (FormatException e)
        {
            Problem = Refusal ?? $"the schema does not fit the table: {e.Message}";
        }
    }
}
