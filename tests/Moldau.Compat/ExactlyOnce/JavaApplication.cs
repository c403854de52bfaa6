using System.Diagnostics;
using Moldau.Processes;

namespace Moldau.Compat.ExactlyOnce;

/// <summary>Represents a Java program with the classes of Apache Kafka, such as an instance of Kafka Streams. Not thread-safe.</summary>
/// <param name="peer">The installation.</param>
/// <param name="classes">Further class path, or an empty string.</param>
/// <param name="arguments">The tool or class, and its arguments.</param>
internal sealed class JavaApplication(KafkaPeer peer, string classes, params IEnumerable<string> arguments)
    : RunningProgram(Describe(peer, classes, arguments))
{
    private static ProcessStartInfo Describe(KafkaPeer peer, string classes, IEnumerable<string> arguments)
    {
        ProcessStartInfo start = peer.DescribeTool(arguments);
        start.Environment["EXTRA_CP"] = classes;
        start.Environment["JAVA_OPTS"] = JavaOptions.ForShortRun(isOfServer: false);
        return start;
    }
}
