using Moldau.Client.Consuming;
using Moldau.Operations.Records;
using Moldau.Output;

namespace Moldau.Commands.Records;

/// <summary>Selects the records that a command prints, as people read them.</summary>
/// <param name="filter">Selects records; null for all.</param>
/// <param name="decoding">Decodes keys and values, also for the filter; null to leave them as they are.</param>
internal sealed class RecordSelection(RecordFilter? filter, RecordDecoding? decoding)
{
    /// <summary>Gets whether a record could not be decoded.</summary>
    public bool HasFailed => decoding?.HasFailed == true;

    /// <summary>Returns the selection that the options of a command describe, and prints how it has understood their conditions.</summary>
    public static RecordSelection Of(Session session)
    {
        RecordFilter? filter = RecordFilter.Of(session.Parsed);
        if (filter is { Fields.TakesAll: false })
            session.Check.Note($"--where: {filter.Fields.Understood}");
        return new(filter, RecordDecoding.Of(session));
    }

    /// <summary>Warns of the fields that the records have lacked, or have had in another type than their conditions.</summary>
    public void WarnOfMisses()
    {
        foreach (string hint in filter?.Fields.Hints() ?? [])
            Terminal.Warning(hint);
    }

    /// <summary>To call when records have arrived.</summary>
    public void OnFetched() => decoding?.OnFetched();

    /// <summary>Returns whether a record is selected.</summary>
    public async ValueTask<bool> IncludesAsync(ConsumedRecord record) =>
        filter is null || await ReadAsync(PrintedRecord.Of(record)) is not null;

    /// <summary>Returns a record as it is printed; null if it is not selected.</summary>
    public ValueTask<PrintedRecord?> ReadAsync(in PrintedRecord record) =>
        decoding is null ? new ValueTask<PrintedRecord?>(Select(record)) : DecodeAsync(decoding, record);

    private async ValueTask<PrintedRecord?> DecodeAsync(RecordDecoding decoding, PrintedRecord record) =>
        Select(await decoding.DecodeAsync(record));

    private PrintedRecord? Select(in PrintedRecord record) => filter?.Matches(record) == false ? null : record;
}
