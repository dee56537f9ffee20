"""A CMake project outside the tree that takes Kiwi's sources in."""
import os
import shutil
import subprocess

from .check import expect

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))


def output_of(*command, cwd=None):
    done = subprocess.run(command, cwd=cwd, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    expect(done.returncode == 0, f"{' '.join(command)} failed:\n{done.stdout[-4000:]}")
    return done.stdout


def git_url_of_this_tree(folder):
    """Of a new repository in `folder` whose branch main holds the files as they are now, committed or not."""
    repository = os.path.join(folder, "repository")
    for name in output_of("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", cwd=ROOT).split("\0"):
        if os.path.isfile(os.path.join(ROOT, name)):
            os.makedirs(os.path.dirname(os.path.join(repository, name)), exist_ok=True)
            shutil.copy(os.path.join(ROOT, name), os.path.join(repository, name))
    for step in (["init", "-b", "main"], ["add", "."], ["commit", "-m", "Kiwi"]):
        output_of("git", "-c", "user.name=test", "-c", "user.email=test@example.invalid", *step, cwd=repository)
    return "file://" + repository


def configure(project, *options):
    """Configures it without what only Kiwi's programs and tests need. Its build folder."""
    build = os.path.join(project, "build")
    absent = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in ("CLI11", "GTest")]
    output_of("cmake", "-S", project, "-B", build, "-G", "Ninja", *absent, *options)
    return build
