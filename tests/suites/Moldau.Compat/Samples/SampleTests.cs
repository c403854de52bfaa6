using Moldau.Processes;

namespace Moldau.Compat.Samples;

/// <summary>Runs the first program of each language's page in docs/start, with only its address, topic and group replaced.</summary>
public sealed class SampleTests(NodeFixture node)
{
    [Fact]
    public Task The_Python_sample_reads_its_record() =>
        RunAsync("python", "python", "hello.py", "\"$1\" hello.py", Client.Require(ForeignProgramFinder.ConfluentPython));

    [Fact]
    public Task The_Node_sample_reads_its_record() =>
        RunAsync(
            "nodejs",
            "javascript",
            "hello.mjs",
            "ln -s \"$2\" node_modules && \"$1\" hello.mjs",
            Client.Require(ForeignProgramFinder.KafkaJs),
            ForeignProgramFinder.Script("node_modules")
        );

    [Fact]
    public Task The_Java_sample_reads_its_record()
    {
        Client.Require(ForeignProgramFinder.Javac);
        return RunAsync("java", "java", "Hello.java", "java -cp \"$1\" Hello.java", Client.RequirePeer().Distribution.ToolsClassPath);
    }

    [Fact]
    [Trait("category", "long")]
    public Task The_Go_sample_reads_its_record() =>
        RunAsync(
            "go",
            "go",
            "hello.go",
            "sed -i s,/v2/,/, hello.go && GO111MODULE=off GOPATH=/usr/share/gocode \"$1\" build hello.go && ./hello",
            Client.Require(ForeignProgramFinder.ConfluentGo)
        );

    // The Go sample needs librdkafka-dev, whose older library Confluent.Kafka would load.
    [Fact]
    [Trait("category", "long")]
    public Task The_Confluent_Kafka_sample_reads_its_record() =>
        RunAsync(
            "confluent-kafka",
            "csharp",
            "hello.cs",
            "mkdir lib && ln -s \"$1\" lib/librdkafka.so && LD_LIBRARY_PATH=$PWD/lib dotnet run --disable-build-servers hello.cs",
            Path.Join(AppContext.BaseDirectory, "runtimes", "linux-x64", "native", "centos8-librdkafka.so")
        );

    private async Task RunAsync(string page, string language, string file, string command, params string[] arguments)
    {
        using CancellationTokenSource stop = Client.Deadline();
        string name = NodeFixture.Name(page),
            folder = Directory.CreateDirectory(node.PathOf(name)).FullName,
            text = await File.ReadAllTextAsync(Path.Join(RepositoryFolder.Root, "docs", "start", $"{page}.md"), stop.Token),
            sample = text.Split($"```{language}")[1].Split("```")[0];
        sample = sample.Replace("127.0.0.1:9092", node.Bootstrap).Replace("greetings", name).Replace("readers", name);
        await File.WriteAllTextAsync(Path.Join(folder, file), sample, stop.Token);

        // A sample runs until it is interrupted.
        List<string> printed = [];
        Task running = ChildProcess.ReadLinesAsync(
            ChildProcess.Describe("bash", ["-c", $"exec 2>&1; cd \"$0\" && {command}", folder, .. arguments]),
            line =>
            {
                printed.Add(line);
                if (line == "anna hello")
                    stop.Cancel();
            },
            Timeout.InfiniteTimeSpan,
            stop.Token
        );
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.True(printed.Contains("anna hello"), string.Join('\n', printed));
    }
}
