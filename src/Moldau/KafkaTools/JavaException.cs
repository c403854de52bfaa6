using System.Text;
using System.Text.RegularExpressions;
using Moldau.Client;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Represents a failure under the class name and with the message that scripts know from Kafka's tools.</summary>
/// <param name="detail">An explanation beyond Kafka's message, for standard error.</param>
internal sealed class JavaException(string className, string message, string? detail = null) : Exception(message)
{
    private const string IllegalArgumentClass = "java.lang.IllegalArgumentException";

    /// <summary>Gets the class name and the message, as Java prints them.</summary>
    public string Text => $"{className}: {Message}";

    /// <summary>Gets whether the command line, rather than the cluster, is the cause.</summary>
    public bool IsAboutArguments => className is IllegalArgumentClass or "java.lang.NumberFormatException";

    public bool IsTimeout => className.EndsWith(".TimeoutException", StringComparison.Ordinal);

    public static JavaException IllegalArgument(string message) => new(IllegalArgumentClass, message);

    public static JavaException General(string message, string? detail = null) =>
        new("org.apache.kafka.common.KafkaException", message, detail);

    public static JavaException InvalidSetting(string message) => new("org.apache.kafka.common.config.ConfigException", message);

    public static JavaException NoSuchFile(string path) => new("java.nio.file.NoSuchFileException", path);

    public static JavaException ClassNotFound(string setting, string name) =>
        new(
            "java.lang.ClassNotFoundException",
            name,
            $"{setting} needs a Java class, which Moldau cannot load; use Apache Kafka's own tool for it"
        );

    public static JavaException Of(ErrorCode code, string? message = null, string? detail = null) =>
        new(
            $"org.apache.kafka.common.{(code == ErrorCode.InvalidRecord ? "" : "errors.")}{ClassOf(code)}",
            message ?? MessageOf(code) ?? code.KafkaName(),
            detail
        );

    public static void ThrowIfFailed(ErrorCode code, string? message = null)
    {
        if (code != ErrorCode.None)
            throw Of(code, message);
    }

    public static JavaException Of(KafkaException failure)
    {
        // The client ends its message with the name of the error and, in parentheses, the words of the broker.
        string? brokerSays = failure.Message.Split($": {failure.Code.KafkaName()} (", 2) is [_, [.. var words, ')']] ? words : null;
        string? message = MessageOf(failure.Code) ?? brokerSays;
        return Of(
            failure is KafkaConnectionException { IsRetriable: true } ? ErrorCode.RequestTimedOut : failure.Code,
            message ?? failure.Message,
            message == brokerSays ? null : failure.Message
        );
    }

    /// <summary>Translates an operating failure. Returns null for a bug.</summary>
    public static JavaException? From(Exception failure) =>
        failure switch
        {
            JavaException java => java,
            KafkaException kafka => Of(kafka),
            ConfigException or KafkaPropertyException => InvalidSetting(failure.Message),
            RegexParseException or RegexMatchTimeoutException => new("java.util.regex.PatternSyntaxException", failure.Message),
            DecoderFallbackException => new("java.nio.charset.MalformedInputException", failure.Message),
            _ => Failures.Explain(failure) is { } known ? General(known.Message) : null,
        };

    /// <summary>Returns the failure as the result of a Java future, whose message includes the class name of its cause.</summary>
    public JavaException InFuture() => new("java.util.concurrent.ExecutionException", Text, detail);

    /// <summary>Returns the failure as the cause of an unchecked exception.</summary>
    public JavaException Unchecked() => new("java.lang.RuntimeException", Text, detail);

    /// <summary>Writes the failure to standard error.</summary>
    public void Report(string? context = null)
    {
        if (context is not null)
            Console.Error.WriteLine($"ERROR {context}");
        Console.Error.WriteLine(Terminal.Printable(Text));
        if (detail is not null)
            Terminal.Error(detail);
    }

    private static string ClassOf(ErrorCode code) =>
        code switch
        {
            ErrorCode.CorruptMessage => "CorruptRecordException",
            ErrorCode.RequestTimedOut => "TimeoutException",
            ErrorCode.MessageTooLarge => "RecordTooLargeException",
            ErrorCode.RecordListTooLarge => "RecordBatchTooLargeException",
            ErrorCode.TopicAlreadyExists => "TopicExistsException",
            ErrorCode.InvalidConfig => "InvalidConfigurationException",
            ErrorCode.NonEmptyGroup => "GroupNotEmptyException",
            ErrorCode.OutOfOrderSequenceNumber => "OutOfOrderSequenceException",
            ErrorCode.OffsetMetadataTooLarge or ErrorCode.InvalidRegularExpression => $"{code}",
            _ => $"{Regex.Replace($"{code}", "(Failed|Error|Exception)$", "")}Exception",
        };

    // The responses with these errors often have no message, and Kafka's client supplies one.
    private static string? MessageOf(ErrorCode code) =>
        code switch
        {
            ErrorCode.UnknownTopicOrPartition => "This server does not host this topic-partition.",
            ErrorCode.InvalidTopicException => "The request attempted to perform an operation on an invalid topic.",
            ErrorCode.InvalidGroupId => "The group id is invalid.",
            ErrorCode.GroupIdNotFound => "The group id does not exist.",
            ErrorCode.NonEmptyGroup => "The group is not empty.",
            ErrorCode.GroupSubscribedToTopic =>
                "Deleting offsets of a topic is forbidden while the consumer group is actively subscribed to it.",
            ErrorCode.TopicAuthorizationFailed => "Topic authorization failed.",
            ErrorCode.GroupAuthorizationFailed => "Group authorization failed.",
            ErrorCode.ClusterAuthorizationFailed => "Cluster authorization failed.",
            _ => null,
        };
}
