using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Moldau.Declarative.Yaml;

/// <summary>Writes JSON values as YAML. Texts that any version of YAML could take for something else are quoted.</summary>
internal static partial class YamlWriter
{
    public static void Write(TextWriter target, JsonObject document)
    {
        var emitter = new Emitter(target, EmitterSettings.Default.WithIndentedSequences().WithNewLine("\n"));
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart());
        Write(emitter, document);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
    }

    private static void Write(Emitter emitter, JsonNode node)
    {
        switch (node)
        {
            case JsonObject map:
                emitter.Emit(new MappingStart(default, default, isImplicit: true, MappingStyle.Block));
                foreach ((string key, JsonNode? value) in map)
                {
                    WriteText(emitter, key, mayHaveLines: false);
                    Write(emitter, value!);
                }

                emitter.Emit(new MappingEnd());
                break;
            case JsonArray list:
                SequenceStyle style = list.All(static item => item is JsonValue) ? SequenceStyle.Flow : SequenceStyle.Block;
                emitter.Emit(new SequenceStart(default, default, isImplicit: true, style));
                foreach (JsonNode? item in list)
                    Write(emitter, item!);
                emitter.Emit(new SequenceEnd());
                break;
            case JsonValue value when value.GetValueKind() == JsonValueKind.String:
                WriteText(emitter, value.GetValue<string>(), mayHaveLines: true);
                break;
            default:
                WriteScalar(emitter, node.ToJsonString(), ScalarStyle.Plain);
                break;
        }
    }

    // The emitter chooses a stronger style by itself where the text needs one.
    private static void WriteText(Emitter emitter, string text, bool mayHaveLines)
    {
        ScalarStyle style =
            text.Any(static letter => letter is '\u2028' or '\u2029' || (letter != '\n' && char.IsControl(letter)))
                ? ScalarStyle.DoubleQuoted
            : text.Contains('\n') ? (mayHaveLines ? ScalarStyle.Literal : ScalarStyle.DoubleQuoted)
            : text.Length > 0 && char.IsLetter(text[0]) && !Keyword().IsMatch(text) ? ScalarStyle.Plain
            : ScalarStyle.SingleQuoted;
        WriteScalar(emitter, text, style);
    }

    private static void WriteScalar(Emitter emitter, string text, ScalarStyle style) =>
        emitter.Emit(new Scalar(default, default, text, style, isPlainImplicit: true, isQuotedImplicit: true));

    [GeneratedRegex("^(y|n|yes|no|on|off|true|false|null)$", RegexOptions.IgnoreCase)]
    private static partial Regex Keyword();
}
