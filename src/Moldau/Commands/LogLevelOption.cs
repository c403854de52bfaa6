using System.CommandLine;
using System.CommandLine.Parsing;
using Microsoft.Extensions.Logging;

namespace Moldau.Commands;

/// <summary><c>--log-level</c>, which takes the names of .NET and those of Log4j.</summary>
internal static class LogLevelOption
{
    private const string Names = "trace, debug, info, warning, error or none";

    public static Option<LogLevel> Create(LogLevel byDefault) =>
        new("--log-level")
        {
            Description = $"The minimum level to log: {Names}.",
            HelpName = "LEVEL",
            DefaultValueFactory = _ => byDefault,
            CustomParser = Parse,
        };

    private static LogLevel Parse(ArgumentResult result)
    {
        string text = result.Tokens[0].Value;
        LogLevel? level = text.Trim().ToLowerInvariant() switch
        {
            "info" => LogLevel.Information,
            "warn" => LogLevel.Warning,
            "fatal" => LogLevel.Critical,
            "off" => LogLevel.None,
            _ => Enum.TryParse(text, ignoreCase: true, out LogLevel named) ? named : null,
        };
        if (level is null)
            result.AddError($"--log-level {text}: expected {Names}");
        return level ?? default;
    }
}
