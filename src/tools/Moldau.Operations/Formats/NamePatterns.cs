using System.Text.RegularExpressions;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Operations.Clusters;
using Moldau.Protocol;

namespace Moldau.Operations.Formats;

/// <summary>
/// Selects topics by pattern. Names of topics cannot contain the characters that make a text a pattern: <c>orders-*</c> stands for all names
/// that begin with <c>orders-</c>, and a text that begins with ^ is a regular expression, as for librdkafka.
/// </summary>
internal static class NamePatterns
{
    public const string Syntax = "'orders-*' or '^orders-[0-9]+$'";

    private const string AuditTopicKey = "moldau.audit.topic";

    /// <summary>Returns whether a text is a pattern, and not the name of a topic.</summary>
    public static bool IsPattern(string text) => text.StartsWith('^') || text.AsSpan().IndexOfAny('*', '?') >= 0;

    /// <summary>Returns a regular expression that matches the whole names of the topics that names and patterns select.</summary>
    public static string ToExpression(IEnumerable<string> texts) => string.Join('|', texts.Select(ToExpression));

    /// <summary>
    /// Replaces the patterns by the names of the topics that they match, without the internal topics of Kafka and of the built-in services.
    /// Names remain as they are.
    /// </summary>
    /// <param name="session">The cluster.</param>
    /// <param name="texts">The names and patterns.</param>
    /// <param name="warn">
    /// Called if the name of the audit topic cannot be read; null to let patterns match that topic, without a request that most users are
    /// not allowed to send.
    /// </param>
    /// <exception cref="UsageException">A regular expression is invalid.</exception>
    /// <exception cref="Client.KafkaException">A pattern matches no topic.</exception>
    public static async Task<string[]> ExpandAsync(IClusterAccess session, string[] texts, Action<string>? warn = null)
    {
        if (!Array.Exists(texts, IsPattern))
            return texts;
        (string Text, Regex? Pattern)[] parsed = [.. texts.Select(static text => (text, IsPattern(text) ? Parse(text) : null))];
        BrokerSettings? settings = warn is null ? null : await BrokerSettings.ReadAnyAsync(session);
        if (settings is null)
            warn?.Invoke($"a pattern may match the audit topic: reading {AuditTopicKey} needs describe-configs on the cluster");
        string? audit = settings?.ValueOf(AuditTopicKey);
        string[] existing =
        [
            .. (await session.Admin.Topics.ListAsync(session.Cancellation))
                .Where(topic => !topic.IsInternal && !ServiceTopics.Contains(topic.Name, audit))
                .Select(static topic => topic.Name)
                .Order(StringComparer.Ordinal),
        ];
        List<string> names = [];
        foreach ((string text, Regex? pattern) in parsed)
        {
            string[] found = pattern is null ? [text] : Array.FindAll(existing, pattern.IsMatch);
            if (found.Length == 0)
                throw new Client.KafkaException(
                    ErrorCode.UnknownTopicOrPartition,
                    $"no topic matches '{text}'; patterns leave out internal topics, and those on which this user lacks Describe"
                );
            names.AddRange(found);
        }

        return [.. names.Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Returns the topics that a list of names and patterns selects. An empty list selects all.</summary>
    /// <exception cref="UsageException">A regular expression is invalid.</exception>
    public static IEnumerable<TopicMetadata> Filter(IEnumerable<TopicMetadata> topics, string[] texts) =>
        Filter(topics, static topic => topic.Name, texts);

    /// <summary>Returns the items whose names a list of names and patterns selects. An empty list selects all.</summary>
    /// <exception cref="UsageException">A regular expression is invalid.</exception>
    public static IEnumerable<T> Filter<T>(IEnumerable<T> items, Func<T, string> nameOf, string[] texts)
    {
        Regex[] patterns = [.. texts.Select(Parse)];
        return items.Where(item => patterns.Length == 0 || Array.Exists(patterns, pattern => pattern.IsMatch(nameOf(item))));
    }

    private static string ToExpression(string text) =>
        // A regular expression of librdkafka matches the start of a name.
        text.StartsWith('^')
            ? $"(?:{text}).*"
            : Regex.Escape(text).Replace("\\*", ".*", StringComparison.Ordinal).Replace("\\?", ".", StringComparison.Ordinal);

    private static Regex Parse(string text)
    {
        try
        {
            return new Regex($@"\A(?:{ToExpression(text)})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new UsageException($"'{text}' is not a valid regular expression: {e.Message}");
        }
    }
}
