using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Java;

namespace Moldau.Connect.Transforms;

/// <summary>The transformations that change a record's topic.</summary>
internal static class Routers
{
    public static readonly ConfigDef RegexRouterConfig = new ConfigDef()
        .Require("regex", ConfigType.String, "The expression that a whole topic name has to match.", JavaRegex.Check)
        .Define("replacement", ConfigType.String, null, "The new name, with $1 for the first group.");

    public static readonly ConfigDef TimestampRouterConfig = new ConfigDef()
        .Define("topic.format", ConfigType.String, "${topic}-${timestamp}", "The new name, with ${topic} and ${timestamp}.")
        .Define(
            "timestamp.format",
            ConfigType.String,
            "yyyyMMdd",
            "The pattern of Java's SimpleDateFormat for ${timestamp}, in UTC.",
            JavaDatePattern.Check
        );

    public static Transformation RegexRouter(ConnectConfig config)
    {
        JavaRegex regex = new(config.GetString("regex"));
        string replacement = config.GetString("replacement");
        if (regex.CheckReplacement(replacement) is { } problem)
            throw new ConfigException("replacement", problem);
        (string? From, string To) last = (null, "");
        return record =>
        {
            if (record.Topic != last.From)
                last = (record.Topic, regex.Matches(record.Topic) ? regex.ReplaceFirst(record.Topic, replacement) : record.Topic);
            return record with { Topic = last.To };
        };
    }

    public static Transformation TimestampRouter(ConnectConfig config)
    {
        string format = config.GetString("topic.format");
        JavaDatePattern pattern = new(config.GetString("timestamp.format"));
        return record =>
        {
            string time = pattern.Format(new Instant(record.TimestampMs ?? throw new DataException("the record has no timestamp")));
            return record with
            {
                Topic = format
                    .Replace("${topic}", record.Topic, StringComparison.Ordinal)
                    .Replace("${timestamp}", time, StringComparison.Ordinal),
            };
        };
    }
}
