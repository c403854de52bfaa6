using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Offers to write a new record.</summary>
internal static class RecordForm
{
    /// <summary>The field with which a doubtful value brings the form back, instead of being written. An empty form has it set.</summary>
    public const string StopsAtWarnings = "stop-at-warnings";

    /// <summary>Writes an empty form.</summary>
    /// <param name="html">The page.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="hint">What happens to the texts.</param>
    public static void Write(Html html, string topic, string hint) =>
        Write(
            html,
            name =>
                name switch
                {
                    "topic" => topic,
                    StopsAtWarnings => "1",
                    _ => "",
                },
            hint
        );

    /// <summary>Writes the form as it was sent.</summary>
    public static void WriteAgain(PageRequest form, Html html) => Write(html, form.Exact, "");

    // Browsers drop a line break at the beginning of a text area.
    private static void Write(Html html, Func<string, string> field, string hint)
    {
        html.BeginForm("write-record");
        html.Write(
            $"""
            <input type="hidden" name="topic" value="{field("topic")}"><p class="hint">{hint}</p>
            <label>Key <input name="key" placeholder="none" value="{field("key")}"></label>
            <label>Partition <input name="partition" inputmode="numeric" size="5" placeholder="by key" value="{field("partition")}"></label>
            <label>Subject of the value <input name="value-subject" placeholder="{field("topic")}-value" value="{field(
                "value-subject"
            )}"></label>
            <label>Protobuf message <input name="message" placeholder="the first one" value="{field("message")}"></label>
            <label>Waived rules <input name="waived-rules" placeholder="of the data contract" value="{field("waived-rules")}"></label>
            <label class="wide">Value <textarea name="value" rows="6" spellcheck="false">
            {field("value")}</textarea></label>
            <label class="wide">Headers <textarea name="headers" rows="2" placeholder="name: value">{field("headers")}</textarea></label>
            <label class="choice"><input type="checkbox" name="empty" value="1"{new Flag(
                "checked",
                field("empty").Length > 0
            )}> No value: deletes the key in a compacted topic</label>
            <label class="choice"><input type="checkbox" name="plain" value="1"{new Flag(
                "checked",
                field("plain").Length > 0
            )}> As typed: without a schema</label>
            <label class="choice"><input type="checkbox" name="avro-encoding" value="1"{new Flag(
                "checked",
                field("avro-encoding").Length > 0
            )}> Avro's JSON encoding: a string for a decimal has one character for each byte</label>
            <label class="choice"><input type="checkbox" name="{StopsAtWarnings}" value="1"{new Flag(
                "checked",
                field(StopsAtWarnings).Length > 0
            )}> Stop at warnings: a value that is truncated, seems to be in another unit, or violates its JSON Schema</label>
            <p class="hint">An Avro string takes no quotes.</p><button>Produce</button></form>
            """
        );
    }
}
