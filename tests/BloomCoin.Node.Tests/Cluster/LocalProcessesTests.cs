namespace BloomCoin.Node.Tests.Cluster;

/// <summary>Checks how the scripts of <c>./dev cluster</c> recognise the processes that they have started.</summary>
public sealed class LocalProcessesTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bloom-processes-");

    [Fact]
    public async Task A_process_runs_also_while_it_changes_its_program() => Assert.Equal("missed 0", await Run("""
        again='[ ! -e "$1/wanted" ] || exec sh -c "$0" "$0" "$1"'
        touch "$folder/wanted"
        launch changing sh -c "$again" "$again" "$folder"
        until_true 60 runs changing
        missed=0
        for ((i = 0; i < 1000; i++)); do runs changing || missed=$((missed + 1)); done
        rm "$folder/wanted"
        until_true 60 gone changing
        echo "missed $missed"
        """));

    [Fact]
    public async Task Another_process_with_the_same_id_is_neither_taken_for_it_nor_ended() => Assert.Equal("former is gone", await Run("""
        launch present sleep 600
        trap 'end KILL 5 present' EXIT
        until_true 60 runs present
        read -r pid started <"$(pid_file present)"
        echo "$pid $((started - 1))" >"$(pid_file former)"
        end KILL 5 former
        runs present
        gone former && echo 'former is gone'
        """));

    [Theory, InlineData(7, "000", "starting"), InlineData(28, "000", "no answer"), InlineData(56, "000", "no answer")]
    [InlineData(0, "200", "ready")]
    public async Task Only_a_silo_that_refuses_connections_is_starting(int curlCode, string status, string state) =>
        Assert.Equal(state, await Run($$"""
            port=1000
            source "${2%/*}/members.sh"
            runs() { true; }
            curl() { printf '\n{{status}}'; return {{curlCode}}; }
            state_of compute-1
            """));

    public void Dispose() => _folder.Delete(recursive: true);

    private async Task<string> Run(string steps)
    {
        const string Setup = """folder="$1"; source "$2"; mkdir "$folder/run" "$folder/logs" """;
        var functions = RepositoryFile.Path("deploy", "local", "processes.sh");
        await using var bash = ChildProcess.StartCommand("steps", ["bash", "-euc", $"{Setup}\n{steps}", "-", _folder.FullName, functions]);
        var (code, lines) = await bash.ExitAndLines();
        Assert.True(code == 0, lines);
        return lines;
    }
}
