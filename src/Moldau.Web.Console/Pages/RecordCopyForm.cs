using Moldau.Client.Consuming;
using Moldau.Web.Markup;
using Moldau.Web.Records;

namespace Moldau.Web.Pages;

/// <summary>Offers to write a record once more, and a dead letter back to the topic that it comes from.</summary>
internal static class RecordCopyForm
{
    /// <summary>Writes the form.</summary>
    public static void Write(Html html, in ConsumedRecord record)
    {
        if (DeadLetter.RefusalOf(record) is { } refusal)
        {
            html.Write($"<h2>Send it back</h2><p class=\"bad\">{refusal}</p>");
            return;
        }

        string? origin = DeadLetter.Of(record)?.Topic;
        html.Write($"<h2>{(origin is null ? "Write it once more" : "Send it back")}</h2>");
        html.BeginForm("copy-record");
        html.Write(
            $"""
            <input type="hidden" name="topic" value="{record.Partition.Topic}"><input type="hidden" name="partition" value="{record.Partition.Partition}">
            <input type="hidden" name="offset" value="{record.Offset}">
            <label>To topic <input name="target" required value="{origin ?? record.Partition.Topic}"></label><button>Write</button>
            <p class="hint">With the same key, value and headers{(
                origin is null ? "" : ", except those that say why it is a dead letter"
            )}.</p></form>
            """
        );
    }
}
