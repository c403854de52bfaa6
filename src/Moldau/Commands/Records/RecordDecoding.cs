using System.CommandLine;
using Moldau.Client;
using Moldau.Operations.Records;
using Moldau.Operations.Registries;
using Moldau.Output;
using Moldau.Registries;
using Moldau.Registry.Store;

namespace Moldau.Commands.Records;

/// <summary>Decodes the records that a command reads, and reports those that do not match their schema. They are printed as they are.</summary>
internal sealed class RecordDecoding(Session session, RecordDecoder decoder)
{
    public static readonly Option<bool> Option = new("--decode")
    {
        Description =
            $"Show keys and values with the id of an Avro, JSON or Protobuf schema as JSON. The schemas come from the registry in -X {RegistryProperties.Address}=URL, by default from the cluster's topic {SchemaLog.Topic}.",
    };

    private const int ReportsMax = 10;

    private readonly HashSet<string> reports = new(StringComparer.Ordinal);

    /// <summary>Gets whether something could not be decoded.</summary>
    public bool HasFailed => reports.Count > 0;

    /// <summary>Returns the decoding that the options of a command ask for; null if there is none.</summary>
    public static RecordDecoding? Of(Session session) =>
        session.Parsed.GetValue(Option) || session.Parsed.GetValue(RecordFormat.Option) == RecordPrinter.Avro
            ? new RecordDecoding(session, RecordDecoder.Create(session, RegistryProperties.Find(session.Properties)))
            : null;

    /// <summary>To call when records have arrived.</summary>
    public void OnFetched() => decoder.OnFetched();

    /// <summary>Returns a record with decoded key and value.</summary>
    /// <exception cref="KafkaException">The schemas cannot be read.</exception>
    public async ValueTask<PrintedRecord> DecodeAsync(PrintedRecord record)
    {
        DecodedPart key = await decoder.DecodeAsync(record.Partition.Topic, record.Key, record.Headers, isKey: true, session.Cancellation),
            value = await decoder.DecodeAsync(record.Partition.Topic, record.Value, record.Headers, isKey: false, session.Cancellation);
        Report(record, "key", key.Problem);
        Report(record, "value", value.Problem);
        return record with { Key = key.Text, HasJsonKey = key.IsJson, Value = value.Text, HasJsonValue = value.IsJson };
    }

    // The same record can be read twice, first to select it and then to print it.
    private void Report(PrintedRecord record, string part, string? problem)
    {
        if (problem is null || reports.Count > ReportsMax)
            return;
        string report = $"{record.Partition} at offset {record.Offset}: the {part} is not decoded: {problem}";
        if (reports.Add(report))
            Terminal.Warning(reports.Count > ReportsMax ? "further records are not decoded either" : report);
    }
}
