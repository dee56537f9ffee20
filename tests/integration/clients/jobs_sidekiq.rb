# The Sidekiq job of job_queue.py; as a program, its producer. Sidekiq reads REDIS_URL itself.
require "json"
require "sidekiq"

class Finish
  include Sidekiq::Worker

  def perform(number)
    File.write(ENV.fetch("FINISHED_JOBS"), "#{number}\n", mode: "a")
  end
end

if $PROGRAM_NAME == __FILE__
  $stdout.sync = true
  $stdin.each_line do |line|
    first, last = line.split.map(&:to_i)
    puts JSON.generate(reply: (first...last).count { |number| Finish.perform_async(number) })
  end
end
