using Moldau.Commands.Completing;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

public sealed class CompletionTests(MoldauCli cli)
{
    [Theory]
    [InlineData("moldau gr", "group")]
    [InlineData("moldau topic de", "delete", "describe")]
    [InlineData("moldau topic list --comm", "--command-config")]
    [InlineData("moldau consume lines --format ", "avro", "json", "key-value", "raw", "value")]
    [InlineData("moldau consume lines --format=r", "--format=raw")]
    [InlineData("moldau completion ", "bash", "fish", "powershell", "zsh")]
    public void Words_of_the_command_tree_are_suggested(string line, params string[] expected) =>
        Assert.Equal(expected, Suggestions.For(CommandTree.Root, line));

    [Fact]
    public void Options_are_suggested_after_a_dash()
    {
        Assert.DoesNotContain("--json", Suggestions.For(CommandTree.Root, "moldau topic "));
        Assert.Contains("--json", Suggestions.For(CommandTree.Root, "moldau topic -"));
    }

    [Fact]
    public async Task Bash_completes_names_of_topics()
    {
        string topic = MoldauCli.NewName("complete.me");
        (await cli.RunAsync("topic", "create", topic)).Succeeded();
        const string script = """
            moldau() { "$program" "$@"; }
            program=$0
            source <(moldau completion bash)
            COMP_LINE="moldau topic describe complete.m and more" COMP_POINT=32
            _moldau
            printf '%s\n' "${COMPREPLY[@]}"
            COMP_LINE="moldau consume x --format=j" COMP_POINT=27
            _moldau
            printf '%s\n' "${COMPREPLY[@]}"
            """;
        Assert.Equal([topic, "json"], (await cli.ShellAsync(script)).Succeeded().Lines);
    }

    /// <summary>The completion system needs a terminal, so the script sets its variables and replaces its functions.</summary>
    [Fact]
    public async Task Zsh_completes_names_of_topics_after_a_pipe()
    {
        Assert.SkipUnless(ForeignProgramFinder.Zsh.IsHere, $"not on this machine: {ForeignProgramFinder.Zsh.Absence}");
        string topic = MoldauCli.NewName("zsh.me");
        (await cli.RunAsync("topic", "create", topic)).Succeeded();
        const string script = """
            program=$1
            moldau() { "$program" "$@"; }
            compdef() { }
            compadd() { print -rl -- "${(@P)2}"; }
            source <(moldau completion zsh)
            LBUFFER="cat x | moldau topic describe zsh.m" words=(moldau topic describe zsh.more and) CURRENT=4 PREFIX=zsh.m
            _moldau
            LBUFFER="moldau consume x --format=j" words=(moldau consume x --format=j) CURRENT=4 PREFIX=--format=j
            _moldau
            """;
        Assert.Equal([topic, "--format=json"], (await cli.ShellAsync("zsh -f -c \"$1\" zsh \"$0\"", script)).Succeeded().Lines);
    }

    [Fact]
    public async Task Fish_completes_names_of_topics_after_a_pipe()
    {
        Assert.SkipUnless(ForeignProgramFinder.Fish.IsHere, $"not on this machine: {ForeignProgramFinder.Fish.Absence}");
        string topic = MoldauCli.NewName("fish.me");
        (await cli.RunAsync("topic", "create", topic)).Succeeded();
        const string script = """
            set -g program $argv[1]
            function moldau; $program $argv; end
            moldau completion fish | source
            complete -C 'cat x | moldau topic describe fish.m'
            complete -C 'moldau consume x --format=j'
            """;
        Assert.Equal([topic, "--format=json"], (await cli.ShellAsync("fish --no-config -c \"$1\" \"$0\"", script)).Succeeded().Lines);
    }

    [Fact]
    public async Task Without_a_cluster_no_names_are_suggested()
    {
        Finished run = await cli.ShellAsync(
            "MOLDAU_BOOTSTRAP=$1 \"$0\" '[suggest:99]' 'moldau topic describe '",
            $"127.0.0.1:{FreePorts.NextPair()}"
        );
        Assert.DoesNotContain(run.Succeeded().Lines, static line => !line.StartsWith('-'));
    }
}
