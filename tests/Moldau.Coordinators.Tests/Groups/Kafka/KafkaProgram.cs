using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Moldau.Coordinators.Tests.Groups.Kafka;

/// <summary>Runs a Java program of this folder with the libraries of Apache Kafka 4.4.</summary>
internal static class KafkaProgram
{
    /// <summary>Returns the output of a program. Skips the test if Kafka or a JDK is missing.</summary>
    public static string Run(string file, string input, [CallerFilePath] string caller = "")
    {
        string jars = Path.GetDirectoryName(Facts.File("..", "peers", "kafka", "libs", "4.4", "kafka-group-coordinator-4.4.0.jar"))!;
        if (!(Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(folder => File.Exists(Path.Join(folder, "javac"))))
            Assert.Skip("needs a JDK: apt-get install openjdk-17-jdk-headless");
        var start = new ProcessStartInfo("java")
        {
            ArgumentList = { "-cp", $"{jars}/*:{Path.GetDirectoryName(jars)}/common/*", Path.Join(Path.GetDirectoryName(caller), file) },
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        using Process java = Process.Start(start)!;
        // The input would otherwise wait for the output to be read.
        Task<string> reading = java.StandardOutput.ReadToEndAsync();
        java.StandardInput.Write(input);
        java.StandardInput.Close();
        string output = reading.Result;
        java.WaitForExit();
        Assert.Equal(0, java.ExitCode);
        return output;
    }
}
