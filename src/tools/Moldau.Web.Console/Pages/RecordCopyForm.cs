using Moldau.Client.Consuming;
using Moldau.Operations.DeadLetters;
using Moldau.Web.Actions;
using Moldau.Web.Forms;
using Moldau.Web.Markup;
using Moldau.Web.Records;

namespace Moldau.Web.Pages;

/// <summary>Offers to write a record once more, and a dead letter back to the topic that it comes from.</summary>
internal static class RecordCopyForm
{
    /// <summary>Writes the button and its form; nothing for a dead letter that cannot be sent back.</summary>
    public static void Write(ActionBar bar, DeadLetter letter, RedriveState state)
    {
        ConsumedRecord record = letter.Record;
        if (letter.Incompleteness is not null)
            return;
        string? origin = letter.Refusal is null && state.SentAtMs is null ? letter.Origin : null;
        string exception = origin is null ? "" : ", except those that say why it is a dead letter";
        var values = new FormValues(
            ("topic", record.Partition.Topic),
            ("partition", $"{record.Partition.Partition}"),
            ("offset", $"{record.Offset}"),
            ("timestamp", $"{record.TimestampMs}"),
            ("target", origin ?? record.Partition.Topic)
        )
        {
            Hint = $"With the same key, value and headers{exception}.",
        };
        bar.Open(RecordActions.Copy, values, origin is null ? null : "Redrive");
    }
}
