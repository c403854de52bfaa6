using System.Diagnostics;
using System.Runtime.CompilerServices;
using Moldau.Processes;

namespace Moldau.Coordinators.Tests.Groups.Kafka;

/// <summary>Runs a Java program of this folder with the libraries of Apache Kafka 4.4.</summary>
internal static class KafkaProgram
{
    /// <summary>Returns the output of a program. Skips the test if Kafka or a JDK is missing.</summary>
    public static string Run(string file, string input, [CallerFilePath] string caller = "")
    {
        string classes = KafkaPeer.Require().Distribution.ServerClassPath;
        Assert.SkipUnless(ForeignProgramFinder.Javac.IsHere, ForeignProgramFinder.Javac.Absence);
        var start = new ProcessStartInfo("java")
        {
            ArgumentList = { "-cp", classes, Path.Join(Path.GetDirectoryName(caller), file) },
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
