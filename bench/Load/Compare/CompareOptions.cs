using System.Globalization;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Startup;

namespace Moldau.Load.Compare;

/// <summary>What the comparison is told.</summary>
internal sealed record CompareOptions
{
    /// <summary>How often each cell is measured with each broker.</summary>
    public int Runs { get; init; } = 5;

    /// <summary>How often a cell is measured at most in one run while the host of a virtual machine disturbs it.</summary>
    public int Attempts { get; init; } = 2;

    /// <summary>Cells by name, or by how names begin; none: the default ones.</summary>
    public IReadOnlyList<string> Cells { get; init; } = [];

    /// <summary>Apache Kafka; null: only Moldau is measured.</summary>
    public string? Peer { get; init; }

    /// <summary>The executable to measure; null: one is published first, as a user would.</summary>
    public string? Executable { get; init; }

    /// <summary>Whether this is only to see that it works: little data, one run, no results file.</summary>
    public bool IsQuick { get; init; }

    /// <summary>Gets whether the cells have the short times of the published results.</summary>
    public bool IsShort { get; init; }

    /// <summary>Gets whether Apache Kafka only provides its clients, and is not measured.</summary>
    public bool IsAlone { get; init; }

    /// <summary>Whether a busy machine is accepted.</summary>
    public bool IsBusyAccepted { get; init; }

    /// <summary>Which clients make the load.</summary>
    public Driver Driver { get; init; } = Driver.Both;

    /// <summary>Gibibytes that a cell of large batches appends.</summary>
    public double Gibibytes { get; init; } = 1;

    /// <summary>How long cells take that are bound by time.</summary>
    public double Seconds { get; init; } = 2;

    public int SoakMinutes { get; init; } = 30;

    /// <summary>Gets the time after which no further round of a warm-up begins.</summary>
    public double WarmupSeconds { get; init; } = 300;

    /// <summary>Gets another executable of Moldau, which is measured instead of Apache Kafka; null for none.</summary>
    public string? Baseline { get; init; }

    /// <summary>Gets the section of bench/RESULTS.md that the tables replace; null if they are only printed.</summary>
    public string? Section =>
        this
            is {
                Cells: [CellCatalog.Headline or CellCatalog.Features],
                Peer: not null,
                Baseline: null,
                Driver: Driver.Both,
                IsQuick: false,
                IsAlone: false
            }
            ? Cells[0]
            : null;

    /// <summary>Gets how much the cells move, and how long they take.</summary>
    public CellScale Scale
    {
        get
        {
            var soak = TimeSpan.FromMinutes(SoakMinutes);
            CellScale full = CellScale.Of(Gibibytes, TimeSpan.FromSeconds(Seconds), soak);
            CellScale scale =
                IsQuick ? CellScale.Quick(soak)
                : IsShort || Cells is [CellCatalog.Headline or CellCatalog.DataPath] ? full.Shortened()
                : full;
            // A quarter of this preset's volume is written in a third of a second, which one pause of the host can double.
            if (Cells is [CellCatalog.DataPath] && !IsQuick)
                scale = scale with { SmallBytesMin = 1L << 30 };
            return scale with { Attempts = Attempts, WarmupMax = TimeSpan.FromSeconds(WarmupSeconds) };
        }
    }

    public const string Usage = """
          compare              Moldau and Apache Kafka one after the other, the same load, the same machine
            --peer DIR         Apache Kafka (none: only Moldau is measured)
            --cells A,B        cells by name, or by how names begin (all but the long ones; an unknown name lists them)
            --baseline FILE    another moldau executable, measured instead of Apache Kafka
            --cells headline   three short runs of the cells of bench/RESULTS.md, whose tables and chart are replaced
            --cells data-path  two short runs of a cell for each part of the data path
            --cells features   two runs of each feature on a small and a large input, whose tables in bench/RESULTS.md are replaced
            --warmup-seconds N a warm-up that has not put the JIT compiler to rest begins no round after this time (300)
            --runs N           how often each is measured (5)
            --attempts N       measurements of a cell in one run, while the host of a virtual machine disturbs it (2)
            --short            the short times of the headline cells, for any cells
            --alone            Apache Kafka is not measured; --peer only provides the Java clients
            --quick            little data and one run: does it work
            --node FILE        the moldau executable (published to artifacts/moldau first)
            --driver KIND      wire: the replayer; stock: librdkafka and Apache Kafka's tools; both (both)
            --gib N            gibibytes that a cell of large batches appends (1)
            --seconds N        length of cells that are bound by time (2); more of them for a profiler
            --soak-minutes N   length of the cell "soak" (30)
            --busy-ok          measure although the machine is busy; the report is marked
        """;

    /// <exception cref="LoadUsageException">An option is unknown, without value, or out of range.</exception>
    public static CompareOptions Parse(string[] args)
    {
        CompareOptions options = PresetOf(args) with
        {
            IsShort = args.Contains("--short"),
            IsAlone = args.Contains("--alone"),
            IsBusyAccepted = args.Contains("--busy-ok"),
        };
        for (int i = 0; i < args.Length; i++)
        {
            if (args[i] is "--quick" or "--short" or "--alone" or "--busy-ok")
                continue;
            string option = args[i],
                value = i + 1 < args.Length ? args[++i] : throw new LoadUsageException($"{option} needs a value");
            options = option switch
            {
                "--runs" => options with { Runs = (int)Number(option, value, 1, Limits.RunsMax) },
                "--attempts" => options with { Attempts = (int)Number(option, value, 1, Limits.RunsMax) },
                "--cells" => options with
                {
                    Cells = value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
                },
                "--peer" => options with { Peer = value },
                "--baseline" => options with { Baseline = value },
                "--warmup-seconds" => options with { WarmupSeconds = Number(option, value, 0, Limits.IdleSecondsMax) },
                "--node" => options with { Executable = value },
                "--driver" => options with { Driver = DriverOf(value) },
                "--gib" => options with { Gibibytes = Number(option, value, 0.01, Limits.CellGibibytesMax) },
                "--seconds" => options with { Seconds = Number(option, value, 0.1, Limits.CellSecondsMax) },
                "--soak-minutes" => options with { SoakMinutes = (int)Number(option, value, 1, Limits.SoakMinutesMax) },
                _ => throw new LoadUsageException($"no option \"{option}\""),
            };
        }

        return options;
    }

    // Options that are given win over these, wherever they stand.
    private static CompareOptions PresetOf(string[] args)
    {
        var brief = new CompareOptions { Attempts = 1, Gibibytes = 0.5 };
        if (args.Contains("--quick"))
            return brief with { IsQuick = true, Runs = 1, WarmupSeconds = 0 };
        if (args.Contains(CellCatalog.Headline) || args.Contains("--short"))
            return brief with { Runs = 3, WarmupSeconds = 600 };
        if (args.Contains(CellCatalog.DataPath))
            return brief with { Runs = 2, Seconds = 1, WarmupSeconds = 8 };
        return args.Contains(CellCatalog.Features) ? brief with { Runs = 2 } : new CompareOptions();
    }

    private static Driver DriverOf(string value) =>
        value switch
        {
            "wire" => Driver.Wire,
            "stock" => Driver.Stock,
            "both" => Driver.Both,
            _ => throw new LoadUsageException($"--driver is wire, stock or both, not \"{value}\""),
        };

    internal static double Number(string option, string value, double min, double max) =>
        double.TryParse(value, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out double number)
        && number >= min
        && number <= max
            ? number
            : throw new LoadUsageException(
                string.Create(CultureInfo.InvariantCulture, $"{option} is a number from {min} to {max}, not \"{value}\"")
            );
}

/// <summary>Which clients make the load.</summary>
internal enum Driver
{
    /// <summary>The replayer of encoded requests, which measures the broker.</summary>
    Wire,

    /// <summary>librdkafka and Apache Kafka's tools, which many use.</summary>
    Stock,

    /// <summary>Both kinds of clients.</summary>
    Both,
}
