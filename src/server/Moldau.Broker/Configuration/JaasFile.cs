using System.Text;
using Moldau.ServiceSupport.Providers;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Finds the JAAS file of installations that were made for Apache Kafka, whose start scripts pass <c>KAFKA_OPTS</c> to Java.
/// </summary>
internal static class JaasFile
{
    private const string Variable = "KAFKA_OPTS",
        Option = "-Djava.security.auth.login.config=";

    /// <summary>Returns the text of the file; null if there is none.</summary>
    /// <param name="sources">The environment and files of the machine.</param>
    /// <param name="warnings">Receives a sentence if the file cannot be read.</param>
    public static string? Find(IConfigSources sources, ICollection<string> warnings)
    {
        string? option = sources
            .Variable(Variable)
            ?.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
            .LastOrDefault(static word => word.StartsWith(Option, StringComparison.Ordinal));
        if (option is null)
            return null;
        string path = option[Option.Length..].Trim('"', '\'');
        try
        {
            if (sources.File(path) is { } bytes)
                return Encoding.UTF8.GetString(bytes);
            warnings.Add($"{Variable} names the JAAS file {path}, which does not exist");
        }
        catch (IOException e)
        {
            warnings.Add($"{Variable} names the JAAS file {path}, which cannot be read: {e.Message}");
        }

        return null;
    }
}
