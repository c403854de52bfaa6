using System.CommandLine;
using System.Text;
using Moldau.Operations.Records;

namespace Moldau.Commands.Records;

/// <summary>Defines the options that choose how records are printed.</summary>
internal static class RecordFormat
{
    public static readonly Option<string> Option = CreateOption();
    public static readonly Option<string> KeySeparator = new("--key-separator", "-K")
    {
        Description = "Print keys too, with this text before the value. Default for --format key-value: a tab.",
        HelpName = "TEXT",
        DefaultValueFactory = static _ => "\t",
    };
    public static readonly Option<string> NullMarker = new("--null-marker")
    {
        Description = "The text for a null key or value. Default: empty.",
        HelpName = "TEXT",
        DefaultValueFactory = static _ => "",
    };

    /// <summary>Returns the printer that the options describe.</summary>
    public static RecordPrinter PrinterOf(ParseResult parsed) =>
        new(FormatOf(parsed), Encoding.UTF8.GetBytes(parsed.GetValue(KeySeparator)!), Encoding.UTF8.GetBytes(parsed.GetValue(NullMarker)!));

    /// <summary>Returns a warning for each option that has no effect beside the others.</summary>
    public static IEnumerable<string> FindIgnored(ParseResult parsed)
    {
        string format = FormatOf(parsed),
            given = parsed.GetValue(Option)!;
        if (IsGiven(parsed, Option) && given != format && given != RecordPrinter.Avro)
            yield return $"--format {given} is ignored because of --json";
        if (IsGiven(parsed, KeySeparator) && format != "key-value")
            yield return $"--key-separator is ignored with the format {format}";
        if (IsGiven(parsed, NullMarker) && format is "json" or "raw")
            yield return $"--null-marker is ignored with the format {format}";
    }

    // As in kcat, a separator asks for the keys.
    private static string FormatOf(ParseResult parsed) =>
        parsed.GetValue(Session.JsonOption) ? "json"
        : IsGiven(parsed, KeySeparator) && !IsGiven(parsed, Option) ? "key-value"
        : parsed.GetValue(Option)!;

    private static bool IsGiven(ParseResult parsed, Option option) => parsed.GetResult(option) is { Implicit: false };

    private static Option<string> CreateOption()
    {
        var option = new Option<string>("--format", "-o")
        {
            Description =
                $"value, key-value, json (one object per line), raw (values without line breaks), avro (same as --decode), or a format string as for kcat, such as '%t %p %o %k %s\\n'. Its fields: {RecordTemplate.Syntax}.",
            HelpName = "FORMAT",
            DefaultValueFactory = static _ => "value",
        };
        option.CompletionSources.Add(RecordPrinter.Formats);
        option.Validators.Add(static result =>
        {
            string text = result.Tokens is [.., { Value: var given }] ? given : "value";
            if (RecordPrinter.Formats.Contains(text))
                return;
            if (!text.Contains('%', StringComparison.Ordinal))
            {
                result.AddError(
                    $"--format {text}: expected {string.Join(", ", RecordPrinter.Formats)} or a format string such as '%k %s\\n'"
                );
                return;
            }

            try
            {
                _ = new RecordTemplate(text);
            }
            catch (FormatException e)
            {
                result.AddError($"--format {text}: {e.Message}");
            }
        });
        return option;
    }
}
