using Moldau.Client.Consuming;
using Moldau.Web.Markup;
using Moldau.Web.Records;

namespace Moldau.Web.Pages;

/// <summary>Offers to write a record once more, and a dead letter back to the topic that it comes from.</summary>
internal static class RecordCopyForm
{
    /// <summary>Writes the button and its form; nothing for a dead letter that cannot be sent back.</summary>
    public static void Write(Html html, ActionBar bar, ConsumedRecord record)
    {
        if (DeadLetter.RefusalOf(record) is not null)
            return;
        string? origin = DeadLetter.Of(record)?.Topic;
        string exception = origin is null ? "" : ", except those that say why it is a dead letter";
        bar.Form(origin is null ? "Produce again" : "Redrive", "copy-record", ("topic", record.Partition.Topic), () =>
            html.Write(
                $"""
                <input type="hidden" name="partition" value="{record.Partition.Partition}">
                <input type="hidden" name="offset" value="{record.Offset}">
                <p class="hint">With the same key, value and headers{exception}.</p>
                <label class="wide">To topic <input name="target" required value="{origin
                    ?? record.Partition.Topic}"></label><button>Produce</button>
                """
            )
        );
    }
}
