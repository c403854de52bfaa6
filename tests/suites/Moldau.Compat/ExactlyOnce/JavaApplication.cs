using Moldau.Processes;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>Represents a Java program with the classes of Apache Kafka, such as an instance of Kafka Streams. Not thread-safe.</summary>
/// <param name="peer">The installation.</param>
/// <param name="classes">Further class path, or an empty string.</param>
/// <param name="arguments">The tool or class, and its arguments.</param>
internal sealed class JavaApplication(KafkaPeer peer, string classes, params IEnumerable<string> arguments)
    : RunningProgram(peer.DescribeTool(arguments, JavaOptions.ForShortRun(isOfServer: false), classes));
