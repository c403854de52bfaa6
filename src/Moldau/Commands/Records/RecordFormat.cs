using System.CommandLine;
using Moldau.Operations.Records;

namespace Moldau.Commands.Records;

/// <summary>Defines the option that chooses how records are printed.</summary>
internal static class RecordFormat
{
    public static readonly Option<string> Option = CreateOption();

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
