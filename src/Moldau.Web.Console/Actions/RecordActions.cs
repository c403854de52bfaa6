using System.Text;
using Moldau.Client.Consuming;
using Moldau.Client.Producing;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Web.Pages;
using Moldau.Web.Records;

namespace Moldau.Web.Actions;

/// <summary>Writes records: new ones, and copies of others.</summary>
internal static class RecordActions
{
    /// <summary>Writes a record from the texts of a form.</summary>
    public static Task<string> WriteAsync(PageRequest form)
    {
        RecordHeader[] headers =
        [
            .. form["headers"]
                .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Select(static line =>
                    line.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon
                        ? new RecordHeader(line[..colon].Trim(), Encoding.UTF8.GetBytes(line[(colon + 1)..].Trim()))
                        : throw new PageException(400, $"Headers: expected 'name: value' on each line, not '{line}'.")
                ),
        ];
        string key = form.Exact("key");
        return WriteAsync(
            form,
            new ProducerRecord(
                form.Required("topic"),
                key.Length == 0 ? default : Encoding.UTF8.GetBytes(key),
                form["empty"].Length > 0 ? default : (NullableBytes)Encoding.UTF8.GetBytes(form.Exact("value"))
            )
            {
                Partition = form.Number("partition"),
                Headers = headers,
            }
        );
    }

    /// <summary>
    /// Writes a record once more, byte by byte. A dead letter that goes back to its topic is none any more: it loses the headers that say why.
    /// </summary>
    public static async Task<string> CopyAsync(PageRequest form)
    {
        (_, ConsumedRecord record) = await RecordPage.FindAsync(form);
        if (DeadLetter.RefusalOf(record) is { } refusal)
            throw new PageException(409, refusal);
        string target = form.Required("target");
        IEnumerable<RecordHeader> headers = record.Headers.ToArray();
        if (DeadLetter.Of(record)?.Topic == target)
            headers = headers.Where(static header => !DeadLetter.IsAbout(header));
        return await WriteAsync(form, new ProducerRecord(target, record.Key, record.Value) { Headers = headers.ToArray() });
    }

    private static async Task<string> WriteAsync(PageRequest form, ProducerRecord record)
    {
        DeliveryReport written = await form.Producer.ProduceAsync(record, form.Cluster.Cancellation);
        return $"record?topic={Uri.EscapeDataString(record.Topic)}&partition={written.Partition.Partition}&offset={written.Offset}";
    }
}
